// A full store: backup/lib/space.sh and the check, with a fake store that holds a fixed number of snapshots.
import assert from "node:assert/strict";

import {
    CONTENT,
    DIRECTORY,
    fingerprintOf,
    KEY,
    rclone,
    SAVED,
    STEM,
    stemOf,
    step,
    stored,
} from "../support/shell/backup-step";

const KEEP_ONE = { KEEP_LAST: "1", KEEP_HOURLY: "0", KEEP_DAILY: "0", KEEP_WEEKLY: "0" };
const BASE = stemOf(20).replace("0b2c", "0000");
const [SAFETY, EXPIRED, NEWEST] = [21, 22, 23].map(stemOf) as [string, string, string];
const ALL = [BASE, SAFETY, EXPIRED, NEWEST];

function run({ script = "copy", capacity = 4, faults = "", env = {}, existing = ALL } = {}) {
    const shell = step(`backup/${script}`, { ...SAVED, stored: "3000000", proven: SAVED.sha256 });
    shell
        .with({ ...KEEP_ONE, ...env })
        .has("work/snapshot.db", CONTENT)
        .has("work/manifest.json");
    for (const stem of existing) {
        const reason = stem === SAFETY ? "before a rollback to b" : "schedule";
        shell.has(`data/${DIRECTORY}/${stem}.db`, CONTENT);
        shell.has(`data/${DIRECTORY}/${stem}.json`, JSON.stringify({ sha256: SAVED.sha256, reason }));
    }
    if (script === "publish") {
        shell.has(`data/${DIRECTORY}/${STEM}.db`);
    }
    const full = `*--immutable* | *--no-check-dest*)
        if [ "$(find . -name '*.db' | wc -l)" -lt ${capacity} ]; then works "$@"; else echo 'no space left on device' >&2; false; fi ;;`;
    const { status } = shell.run(`${rclone(faults + full)}\nevent_emit() { :; }\nrecord_hash() { :; }\nmain`);
    const left = stored(shell).flatMap((name) => /^(.*)\.db$/.exec(name)?.[1] ?? []);
    return { status, left, verdict: shell.file("verdict") ?? "" };
}

describe("a full store", () => {
    it("is freed by retention, which spares bases and safety backups", () => {
        assert.deepEqual(run(), { status: 0, left: [BASE, SAFETY, NEWEST, STEM], verdict: "" });
    });

    it("is not blamed if the upload fails for another reason once it is freed", () => {
        const faults = `*--immutable*)
            if [ -e ${DIRECTORY}/${EXPIRED}.db ]; then echo 'no space left on device' >&2; false; else denied; fi ;;`;
        assert.match(run({ faults }).verdict, /^upload: .*denied/);
    });

    it("has its newest backup read back with that backup's key and compression", () => {
        const shell = step("backup/copy").with({ ENCRYPTED_WITH: "keys" }).has("keys/old", KEY);
        const faults = `cat*sealed:${NEWEST}.db.gz) echo "$RCLONE_CONFIG_SEALED_PASSWORD" | gzip ;;`;
        const { out } = shell.run(`${rclone(faults)}
            KEY_DIR=${shell.folder}/keys
            step_begin
            space_read ${NEWEST}.db.gz.enc ${fingerprintOf(KEY)}`);
        assert.deepEqual(out, [`obscured ${KEY}`]);
    });

    it("is freed for the manifest too", () => {
        assert.equal(run({ script: "publish", capacity: 5 }).status, 0);
    });

    for (const [what, options, why] of [
        ["the newest backup is damaged", { faults: "cat*) echo other ;;" }, /could not be read back intact/],
        ["its manifest is unreadable", { faults: `*${NEWEST}.json*) denied ;;` }, /could not be read back intact/],
        [
            "its manifest's download breaks off",
            { faults: `*${NEWEST}.json*) works "$@"; denied ;;` },
            /read back intact/,
        ],
        [
            "neither its hash nor the expected one is known",
            { faults: `hashsum*) denied ;; *${NEWEST}.json*) : >"$WORK_DIR/back.json" ;;` },
            /could not be read back intact/,
        ],
        ["a snapshot cannot be deleted", { faults: "deletefile*db) denied ;;" }, /cannot be deleted: denied/],
        ["none has expired, without reading one", { faults: "cat*) denied ;;", env: { KEEP_LAST: "3" } }, /keep needs/],
        ["an expired one may be a safety backup", { faults: `*-times*${EXPIRED}.json*) denied ;;` }, /keep needs/],
        ["the listing fails", { faults: 'lsf*) works "$@"; denied ;;' }, /cannot be listed: denied/],
        ["a manifest cannot be deleted", { faults: "deletefile*json) denied ;;" }, /cannot be deleted: denied/],
        ["the bucket does the retention", { env: { RETENTION: "bucket" } }, /Nothing was deleted/],
        ["all are to be kept", { script: "publish", env: { KEEP_LAST: "3", KEEP_DAILY: "2" } }, /needs up to 16 MB/],
    ] as const) {
        it(`says so and loses no backup if ${what}`, () => {
            const { status, left, verdict } = run(options);
            assert.deepEqual([status, left], [1, ALL]);
            assert.match(verdict, /^full: the store store:bucket is full/);
            assert.match(verdict, why);
        });
    }

    it("passes the check only if it has backups, which new settings may free", () => {
        assert.equal(run({ script: "check" }).status, 0);
        assert.equal(run({ script: "check", env: { BEFORE_ROLLBACK: "yes" } }).status, 1);
        assert.equal(run({ script: "check", capacity: 0, existing: [] }).status, 1);
        assert.equal(run({ script: "check", faults: "*--no-check-dest*) denied ;;" }).status, 1);
    });
});
