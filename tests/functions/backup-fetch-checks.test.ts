// backup/fetch.sh: what it checks before a download (version, key and confirmation), and packed backups.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";
import { gzipSync } from "zlib";

import {
    clock,
    CONTENT,
    DIRECTORY,
    fingerprintOf,
    KEY,
    rclone,
    SAVED,
    sealed,
    STEM,
    stemOf,
    step,
} from "../support/shell/backup-step";
import type { Shell } from "../support/shell/functions";

const CHOSEN = `set/a1/${STEM}`;
const MANIFEST = { sha256: SAVED.sha256, size: 11, revision: 27, keys: 5 };

const fetching = (
    manifest: Record<string, string> = {},
    facts: Record<string, string> = {},
    extension = "",
    content = CONTENT,
) =>
    step("backup/fetch", { life: "a1", ...facts })
        .with({ BACKUP_SELECTOR: "latest" })
        .has(`data/${DIRECTORY}/${STEM}.db${extension}`, content)
        .has(
            `data/${DIRECTORY}/${STEM}.json`,
            JSON.stringify({ file: `${STEM}.db${extension}`, ...MANIFEST, ...manifest }),
        );
const fact = (shell: Shell, key: string) => new RegExp(`^${key} (.*)$`, "m").exec(shell.file("work/facts")!)?.[1];

/** The snapshot, or the failure that place.sh sees. A failure must leave no snapshot. */
function fetched(shell: Shell, code = ""): string {
    const { status, said } = shell.run(`${clock(1)}${rclone()}\n${code}\nmain`);
    const failed = fact(shell, "failed");
    assert.deepEqual([status, fact(shell, "fetched")], failed ? [1, undefined] : [0, "yes"], said);
    assert.equal(shell.file("work/snapshot.db"), failed ? undefined : CONTENT);
    return failed ?? CONTENT;
}

describe("the etcd version of a backup", () => {
    const restoring = (etcdVersion: string, wanted: string) =>
        fetched(fetching({ etcdVersion }).with({ DESIRED_VERSION: wanted }));

    it("is refused before the download if its minor version is newer", () => {
        assert.equal(
            restoring("3.6.1", "3.5.40"),
            `version: ${CHOSEN} was taken from etcd 3.6.1, and etcd 3.5.40 cannot open it. Set version to 3.6.1, or choose an older backup`,
        );
        assert.match(restoring("3.10.0", "3.9.0"), /^version: /);
    });

    it("is accepted if it is older, a newer patch, or unknown", () => {
        assert.deepEqual(
            [
                restoring("3.5.40", "3.6.1"),
                restoring("3.6.16", "3.6.1"),
                restoring("", "3.6.1"),
                restoring("3.6.1", ""),
            ],
            Array(4).fill(CONTENT),
        );
    });
});

describe("fetching a packed backup", () => {
    const OTHER = KEY.toUpperCase();
    const encrypted = (keys?: Record<string, string>) => {
        const shell = fetching({ keyFingerprint: fingerprintOf(KEY) }, {}, ".enc", sealed(KEY, CONTENT));
        Object.entries(keys ?? {}).forEach(([name, key]) => shell.has(`secrets/backup-key/${name}`, key));
        return keys ? shell.with({ ENCRYPTED_WITH: "keys" }) : shell;
    };
    const NEEDS = `key: the backup is encrypted with the key of fingerprint ${fingerprintOf(KEY)}`;

    it("decrypts with the current or a previous key, whichever the manifest names", () => {
        assert.equal(fetched(encrypted({ key: KEY, old: OTHER })), CONTENT);
        assert.equal(fetched(encrypted({ key: OTHER, old: KEY })), CONTENT);
    });

    it("names the missing key and the keys in the Secret", () => {
        assert.equal(
            fetched(encrypted({ key: OTHER, old: "x" })),
            `${NEEDS}, but Secret keys has key (${fingerprintOf(OTHER)}), old (${fingerprintOf("x")}). Add that key to the Secret under any name`,
        );
        assert.equal(
            fetched(encrypted({})),
            `${NEEDS}, but Secret keys has no entries. Add that key to the Secret under any name`,
        );
    });

    it("names the setting if no key is configured", () => {
        assert.match(
            fetched(encrypted()),
            new RegExp(`^${NEEDS}\\. Put that key into a Secret and set backup.encryptionKeySecret`),
        );
    });

    it("follows the manifest, not the current settings", () => {
        const settings = { ENCRYPTED_WITH: "keys", COMPRESSION: "gzip" };
        assert.equal(fetched(fetching({ keyFingerprint: "" }).with(settings)), CONTENT);
        for (const [extension, header, keyFingerprint] of [
            [".gz", "", ""],
            [".gz.enc", sealed(KEY, ""), fingerprintOf(KEY)],
        ] as const) {
            const shell = fetching({ keyFingerprint }, {}, extension).has("secrets/backup-key/key", KEY);
            const file = path.join(shell.folder, "data", DIRECTORY, `${STEM}.db${extension}`);
            fs.writeFileSync(file, Buffer.concat([Buffer.from(header), gzipSync(`${CONTENT}\n`)]));
            assert.equal(fetched(shell.with({ ENCRYPTED_WITH: "keys" })), CONTENT);
        }
    });

    it("describes where it was taken", () => {
        const shell = fetching({ namespace: "apps", stack: "prod" });
        fetched(shell);
        assert.equal(fact(shell, "backup"), `${CHOSEN}, revision 27, 5 keys, taken in namespace apps by stack prod`);
    });
});

describe("the confirmation of a rollback", () => {
    const confirmed = (confirmation: string, life = "a1") =>
        fetched(fetching({}, { confirmation, life }).with({ BACKUP_SELECTOR: STEM }));
    const asksFor = (value: string) =>
        new RegExp(`^unconfirmed: the cluster has a quorum.* run 'pulumi config set confirmRollback ${value}'`);

    it("must name this backup and this cluster", () => {
        assert.equal(confirmed(`${STEM}@a1`), CONTENT);
        for (const wrong of ["none", STEM, `${stemOf(20)}@a1`, `${STEM}@a`]) {
            assert.match(confirmed(wrong), asksFor(`${STEM}@a1`), wrong);
        }
    });

    it("works once, because the restored cluster has another ID", () => {
        assert.match(confirmed(`${STEM}@a1`, "b2"), asksFor(`${STEM}@b2`));
    });

    /** The backup that is chosen when there is a newer one than STEM. */
    function chosen(wanted: string, confirmation: string) {
        const newer = `data/${DIRECTORY}/${stemOf(28)}`;
        const shell = fetching({}, { confirmation })
            .with({ BACKUP_SELECTOR: wanted })
            .has(`${newer}.db`, CONTENT)
            .has(`${newer}.json`, JSON.stringify({ file: `${stemOf(28)}.db`, ...MANIFEST }));
        return fetched(shell);
    }

    it("still applies to backup:latest after a newer backup was taken", () => {
        assert.equal(chosen("latest", `${STEM}@a1`), CONTENT);
    });

    it("does not choose the backup if it is for another cluster, or if the request names one", () => {
        for (const [wanted, confirmation] of [
            ["latest", `${STEM}@b2`],
            ["latest", `${STEM}@a11`],
            ["latest", "none"],
            [stemOf(28), `${STEM}@a1`],
        ] as const) {
            assert.match(chosen(wanted, confirmation), asksFor(`${stemOf(28)}@a1`), confirmation);
        }
    });

    it("keeps a resumed rollback from choosing its own safety backup", () => {
        const safety = `data/${DIRECTORY}/${stemOf(28)}`;
        assert.equal(fetched(fetching({}, { selector: STEM }).has(`${safety}.db`).has(`${safety}.json`)), CONTENT);
    });
});

describe("a fetch container that exits without a message", () => {
    it("still tells place.sh that it failed", () => {
        assert.match(
            fetched(fetching(), "store_open() { exit 1; }"),
            /^client: the \w+ container exited without a message$/,
        );
    });
});
