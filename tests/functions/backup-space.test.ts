// A full store: backup/lib/space.sh and the check, with a fake store that holds a fixed number of snapshots.
import assert from "node:assert/strict";

import { CONTENT, DIRECTORY, rclone, SAVED, STEM, stemOf, step, stored } from "../support/shell/backup-step";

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
    const full = `*--immutable*)
        if [ "$(find . -name '*.db' | wc -l)" -lt ${capacity} ]; then works "$@"; else echo 'no space left on device' >&2; false; fi ;;`;
    const { status } = shell.run(`${rclone(faults + full)}\nevent_emit() { :; }\nmain`);
    const left = stored(shell).flatMap((name) => /^(.*)\.db$/.exec(name)?.[1] ?? []);
    return { status, left, verdict: shell.file("verdict") ?? "" };
}

describe("a full store", () => {
    it("is freed by retention, which spares bases and safety backups", () => {
        assert.deepEqual(run(), { status: 0, left: [BASE, SAFETY, NEWEST, STEM], verdict: "" });
    });

    it("is freed for the manifest too", () => {
        assert.equal(run({ script: "publish", capacity: 5 }).status, 0);
    });

    for (const [what, options, why] of [
        ["the newest backup is damaged", { faults: "cat*) echo other ;;" }, /could not be read back intact/],
        ["its manifest is unreadable", { faults: `*${NEWEST}.json*) denied ;;` }, /could not be read back intact/],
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
        assert.equal(run({ script: "check", capacity: 0, existing: [] }).status, 1);
        assert.equal(run({ script: "check", faults: "*--immutable*) denied ;;" }).status, 1);
    });
});
