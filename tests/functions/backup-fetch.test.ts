// backup/fetch.sh: downloading and unpacking one snapshot.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";
import { gzipSync } from "zlib";

import { CONTENT, DIRECTORY, fingerprintOf, KEY, rclone, sealed, STEM, step } from "../support/shell/backup-step";
import type { Shell } from "../support/shell/functions";

const FILE = `set/a1/${STEM}.db`;

const fetching = (extension = "", key = "", content = CONTENT) =>
    step("backup/fetch")
        .with({ BACKUP_FILE: FILE + extension, KEY_FINGERPRINT: key })
        .has(`data/${DIRECTORY}/${STEM}.db${extension}`, content);

/** The snapshot, or the failure that the archiver's program sees. */
function fetched(shell: Shell, faults = ""): string | undefined {
    const { status } = shell.run(`${rclone(faults)}\nmain`);
    return shell.file(status === 0 ? "work/snapshot.db" : "verdict");
}

describe("fetching a snapshot", () => {
    const OTHER = KEY.toUpperCase();
    const encrypted = (keys?: Record<string, string>) => {
        const shell = fetching(".enc", fingerprintOf(KEY), sealed(KEY, CONTENT));
        Object.entries(keys ?? {}).forEach(([name, key]) => shell.has(`secrets/backup-key/${name}`, key));
        return keys ? shell.with({ ENCRYPTED_WITH: "keys" }) : shell;
    };
    const NEEDS = `key: the backup is encrypted with the key of fingerprint ${fingerprintOf(KEY)}`;

    it("fails when it cannot be downloaded", () => {
        assert.equal(fetched(fetching(), "*/snapshot.db) denied ;;"), `store: cannot download ${FILE}: denied`);
    });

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
            fetched(encrypted())!,
            new RegExp(`^${NEEDS}\\. Put that key into a Secret and set backup.encryptionKeySecret`),
        );
    });

    it("follows the file's extension, not the current settings", () => {
        assert.equal(fetched(fetching().with({ ENCRYPTED_WITH: "keys", COMPRESSION: "gzip" })), CONTENT);
        for (const [extension, header, key] of [
            [".gz", "", ""],
            [".gz.enc", sealed(KEY, ""), fingerprintOf(KEY)],
        ] as const) {
            const shell = fetching(extension, key).has("secrets/backup-key/key", KEY);
            const file = path.join(shell.folder, "data", DIRECTORY, `${STEM}.db${extension}`);
            fs.writeFileSync(file, Buffer.concat([Buffer.from(header), gzipSync(`${CONTENT}\n`)]));
            assert.equal(fetched(shell.with({ ENCRYPTED_WITH: "keys" })), CONTENT);
        }
    });
});
