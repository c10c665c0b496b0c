// backup/lib/archive.sh: compression, encryption and keys. Also the other steps of a backup with the resulting file names.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";
import { gunzipSync } from "zlib";

import {
    CONTENT,
    COPY,
    DIRECTORY,
    fingerprintOf,
    KEY,
    rclone,
    SAVED,
    sealed,
    STEM,
    stemOf,
    step,
    stored,
} from "../support/shell/backup-step";
import { Shell } from "../support/shell/functions";

const GZIP = { COMPRESSION: "gzip" };
const ENCRYPTED = { ENCRYPTED_WITH: "keys" };
const EXTENSIONS = [".db", ".db.gz", ".db.enc", ".db.gz.enc"];

const copying = (env: Record<string, string>, key = KEY) =>
    step("backup/copy", SAVED).with(env).has("work/snapshot.db", CONTENT).has("secrets/backup-key/key", key);
const fact = (shell: Shell, key: string) => new RegExp(`^${key} (.*)$`, "m").exec(shell.file("work/facts")!)?.[1];

/** Runs copy.sh, and returns its failure message. */
function failure(shell: Shell, faults = "", code = "") {
    const { status, said } = shell.run(`${rclone(faults)}\n${code}\n${COPY}`);
    assert.equal(status, 1, said);
    return shell.file("verdict")!;
}

describe("the stored file", () => {
    for (const [extension, env] of [
        ["", {}],
        [".gz", GZIP],
        [".enc", ENCRYPTED],
        [".gz.enc", { ...GZIP, ...ENCRYPTED }],
    ] as const) {
        it(`is packed as .db${extension}, and its download is unpacked for the verification`, () => {
            const shell = copying(env);
            const { status, said } = shell.run(`${rclone()}\n${COPY}`);
            assert.deepEqual([status, stored(shell)], [0, [`${STEM}.db${extension}`]], said);

            const file = fs.readFileSync(path.join(shell.folder, "data", DIRECTORY, `${STEM}.db${extension}`));
            const header = extension.endsWith(".enc") ? sealed(KEY, "") : "";
            assert.equal(file.subarray(0, header.length).toString(), header);
            const body = file.subarray(header.length);
            assert.equal((extension.startsWith(".gz") ? gunzipSync(body) : body).toString(), `${CONTENT}\n`);

            assert.equal(fact(shell, "stored"), String(file.length));
            assert.equal(fact(shell, "fingerprint"), header ? fingerprintOf(KEY) : undefined);
            const copies = fs.readdirSync(path.join(shell.folder, "work")).filter((name) => name.includes(".db"));
            assert.deepEqual([copies, shell.file("work/snapshot.db")], [["snapshot.db"], CONTENT]);
        });
    }

    it("replaces the plain snapshot, so that the work directory holds one copy", () => {
        const { out } = copying({ ...GZIP, ...ENCRYPTED }).run(`${rclone()}\narchive_pack; ls "$WORK_DIR"`);
        assert.deepEqual(out, ["facts", "snapshot.db.gz.enc"]);
    });

    it("stays uncompressed if rclone finds that it does not shrink", () => {
        const copies =
            '*:compress:*) mkdir "$WORK_DIR/compressed"; cp "$SNAPSHOT" "$WORK_DIR/compressed/snapshot.bin" ;;';
        assert.deepEqual(copying(GZIP).run(`${rclone(copies)}\narchive_pack; ls "$WORK_DIR"`).out, [
            "facts",
            "snapshot.db",
        ]);
    });

    it("is encrypted in rclone's crypt format, under its own name", () => {
        const shell = copying(ENCRYPTED);
        const { out } = shell.run(`${rclone()}\narchive_use_key "$KEY_DIR/key"; env | grep _SEALED_ | sort`);
        assert.deepEqual(
            out.map((line) => line.replace("RCLONE_CONFIG_SEALED_", "").replace(shell.folder, "")),
            ["FILENAME_ENCRYPTION=off", `PASSWORD=obscured ${KEY}`, "REMOTE=/work", "SUFFIX=.enc", "TYPE=crypt"],
        );
    });

    it("is no backup if its download cannot be decrypted or decompressed", () => {
        const damaged = '*--ignore-times*) echo other >"$4" ;;';
        assert.equal(
            failure(copying(ENCRYPTED), damaged),
            `read-back: the download of ${STEM}.db.enc is damaged: it cannot be decrypted (bad password). Other backups are unchanged`,
        );
        assert.match(
            failure(copying(GZIP), damaged),
            /^read-back: .*\.db\.gz is damaged: it cannot be decompressed \(gunzip: /,
        );
    });

    it("is not uploaded if packing fails or times out", () => {
        for (const [faults, code, why] of [
            ["*:compress:*) return 143 ;;", "", "cannot compress the snapshot (timed out)"],
            ["*' sealed:'*) denied ;;", "", "cannot encrypt the snapshot (denied)"],
        ]) {
            const shell = copying({ ...GZIP, ...ENCRYPTED });
            assert.equal(failure(shell, faults, code), `room: ${why}. Other backups are unchanged`);
            assert.deepEqual(stored(shell), []);
        }
    });

    it("is not called damaged when the node's disk is full", () => {
        assert.equal(
            failure(copying(GZIP), "", "gunzip() { echo 'No space left on device' >&2; return 1; }"),
            "room: the node's disk is full (No space left on device). Other backups are unchanged",
        );
        // rclone writes the same error in lower case.
        assert.equal(
            failure(copying(ENCRYPTED), "*' sealed:'*.db' '*) echo 'no space left on device' >&2; return 1 ;;"),
            "room: the node's disk is full (no space left on device). Other backups are unchanged",
        );
    });
});

describe("the encryption key", () => {
    it("must exist, or nothing is uploaded", () => {
        const shell = copying(ENCRYPTED);
        assert.match(
            failure(shell, "", 'rm "$KEY_DIR/key"'),
            /^key: Secret keys does not exist in namespace default, or it has no entry named key/,
        );
        assert.deepEqual(stored(shell), []);
    });

    it("must be at least 32 printable ASCII characters, not counting line breaks", () => {
        for (const key of [KEY.slice(1), `${KEY.slice(1)}\r\n`, `${KEY}é`, `${KEY}\t`]) {
            assert.match(failure(copying(ENCRYPTED, key)), /^key: the key in Secret keys must be ASCII text/, key);
        }
        assert.equal(copying(ENCRYPTED, `${KEY.slice(2)} ~`).succeeds("archive_check_key"), true);
    });

    it("has the same fingerprint with any line ending", () => {
        const { out } = copying(ENCRYPTED, `${KEY}\r`).run('archive_fingerprint "$KEY_DIR/key"');
        assert.deepEqual(out, [fingerprintOf(KEY)]);
    });

    it("fails the backup if rclone rejects it", () => {
        assert.equal(failure(copying(ENCRYPTED), "obscure*) denied ;;"), "key: rclone cannot read the key");
    });
});

describe("the manifest of a packed backup", () => {
    it("records the file, its size and key, and the backup's origin", () => {
        const facts = { ...SAVED, keys: "5", extension: ".gz.enc", stored: "9", fingerprint: "f1" };
        const shell = step("backup/verify", facts).with({ STACK: "prod" });
        shell.run("REVISION=27 HASH=7 COMPACTED=0 ANSWERED=3 AGREED=3; write_manifest");
        const { file, size, storedSize, keyFingerprint, namespace, stack } = JSON.parse(
            shell.file("work/manifest.json")!,
        ) as Record<string, unknown>;
        assert.deepEqual(
            [file, size, storedSize, keyFingerprint, namespace, stack],
            [`${STEM}.db.gz.enc`, 11, 9, "f1", "default", "prod"],
        );
    });
});

describe("retention of packed backups", () => {
    const KEEP_ONE = { KEEP_LAST: "1", KEEP_HOURLY: "0", KEEP_DAILY: "0", KEEP_WEEKLY: "0" };
    const snapshots = EXTENSIONS.map((extension, i) => `${stemOf(20 + i)}${extension}`);
    const manifests = EXTENSIONS.map((_, i) => `${stemOf(20 + i)}.json`);
    const foreign = [`${stemOf(10)}.db.zip`, `${stemOf(10)}.json`, `${stemOf(11)}.db.enc.gz`];
    const storing = (shell: Shell, names: string[]) =>
        names.reduce((each, name) => each.has(`data/${DIRECTORY}/${name}`), shell);

    function publish(env: Record<string, string> = {}) {
        const shell = step("backup/publish", { ...SAVED, proven: SAVED.sha256, extension: ".gz.enc" });
        storing(shell, [...foreign, ...snapshots, ...manifests, `${STEM}.db.gz.enc`]);
        const { status, said } = shell
            .with({ ...KEEP_ONE, ...env })
            .has("work/manifest.json", "{}")
            .run(`${rclone()}\nmain`);
        assert.deepEqual([status, shell.file("verdict")], [0, `proven: ${DIRECTORY}/${STEM}.db.gz.enc`], said);
        return stored(shell);
    }
    function copy(env: Record<string, string> = {}) {
        const shell = storing(copying(env), [...foreign, ...snapshots, manifests[3]!]);
        assert.equal(shell.run(`${rclone()}\n${COPY}`).status, 0);
        return stored(shell);
    }
    const current = [`${STEM}.db.gz.enc`, `${STEM}.json`];

    it("deletes expired backups of every format, and no file with another extension", () => {
        assert.deepEqual(publish(), [...foreign, ...current]);
    });

    it("deletes abandoned snapshots of every format, but none that has a manifest", () => {
        assert.deepEqual(copy(), [...foreign, snapshots[3], manifests[3], `${STEM}.db`]);
    });

    it("deletes nothing if it is left to the bucket", () => {
        const bucket = { RETENTION: "bucket" };
        assert.deepEqual(publish(bucket), [...foreign, ...snapshots, ...manifests, ...current].sort());
        assert.deepEqual(copy(bucket), [...foreign, ...snapshots, manifests[3], `${STEM}.db`]);
    });
});

describe("compression of a large snapshot", () => {
    it("is skipped if samples of it do not shrink", () => {
        const extension = (source: string, mebibytes: number) =>
            step("backup/copy").with({ COMPRESSION: "gzip" }).run(`
                dd if=${source} of="$SNAPSHOT" bs=1M count=${mebibytes} iflag=fullblock 2>/dev/null
                archive_compress() { touch "$SNAPSHOT.gz"; }
                archive_pack
                rm "$SNAPSHOT"
                echo "db$(facts_get extension)"`).out;
        assert.deepEqual(
            [extension("/dev/urandom", 64), extension("/dev/zero", 64), extension("/dev/urandom", 63)],
            [["db"], ["db.gz"], ["db.gz"]],
        );
    });
});
