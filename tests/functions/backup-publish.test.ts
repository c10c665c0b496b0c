// backup/publish.sh, with a fake store.
import assert from "node:assert/strict";

import { DIRECTORY, FAILURE_HINT, rclone, SAVED, STEM, step, stored } from "../support/shell/backup-step";

const INCOMPLETE = "The backup is incomplete";
const BOTH = [`${STEM}.db`, `${STEM}.json`];

function runPublish(faults = "", facts: Record<string, string> = {}) {
    const shell = step("backup/publish", { ...SAVED, proven: SAVED.sha256, ...facts });
    const { status } = shell
        .has("work/manifest.json", "{}")
        .has(`data/${DIRECTORY}/${STEM}.db`)
        .run(`${rclone(faults)}\nmain`);
    return { status, verdict: shell.file("verdict"), stored: stored(shell) };
}
const withoutManifest = (verdict: string) => ({ status: 1, verdict, stored: [`${STEM}.db`] });

describe("retention", () => {
    it("leaves the archiver's bases alone while continuous backups are on", () => {
        const base = "20200101T000000Z-1-00000000-0000-4000-8000-000000000000";
        const left = (keep: string) => {
            const shell = step("backup/publish", { ...SAVED, proven: SAVED.sha256 });
            [`${STEM}.db`, `${base}.db`, `${base}.json`].forEach((name) => shell.has(`data/${DIRECTORY}/${name}`));
            const settings = `KEEP_BASES=${keep} KEEP_LAST=1 KEEP_HOURLY=0 KEEP_DAILY=0 KEEP_WEEKLY=0`;
            shell.has("work/manifest.json", "{}").run(`${rclone("")}\n${settings}\nmain`);
            return stored(shell);
        };
        assert.deepEqual(left("yes"), [`${base}.db`, `${base}.json`, ...BOTH]);
        assert.deepEqual(left(""), BOTH);
    });
});

describe("the backup manifest", () => {
    it("is written next to the verified snapshot", () => {
        assert.deepEqual(runPublish(), { status: 0, verdict: `proven: ${DIRECTORY}/${STEM}.db`, stored: BOTH });
    });

    it("is not written when a different file, or no file, was verified", () => {
        const refused = withoutManifest(`unproven: ${STEM} was not verified, so it gets no manifest. ${FAILURE_HINT}`);
        assert.deepEqual(runPublish("", { proven: "another" }), refused);
        assert.deepEqual(runPublish("", { proven: "", sha256: "" }), refused);
    });

    it("fails the backup when the store rejects it", () => {
        assert.deepEqual(
            runPublish("*--immutable*) denied ;;"),
            withoutManifest(
                `publish: cannot upload the manifest of ${STEM} to ${DIRECTORY}: denied. ${INCOMPLETE}. ${FAILURE_HINT}`,
            ),
        );
    });

    it("is deleted unless it is read back unchanged and without an error", () => {
        const failure = (why: string) =>
            withoutManifest(
                `publish: the manifest of ${STEM} was not read back intact: ${why}. ${INCOMPLETE}. ${FAILURE_HINT}`,
            );
        assert.deepEqual(runPublish('*/back.json) echo other >"$4" ;;'), failure("its content differs"));
        assert.deepEqual(runPublish('*/back.json) works "$@"; denied ;;'), failure("denied"));
    });

    it("is deleted unless a complete listing shows that its snapshot still exists", () => {
        const failure = (why: string) =>
            withoutManifest(`publish: ${STEM}.db is missing from ${DIRECTORY}: ${why}. ${INCOMPLETE}. ${FAILURE_HINT}`);
        assert.deepEqual(runPublish(`lsf*) echo ${STEM}.json ;;`), failure("it was deleted"));
        assert.deepEqual(runPublish('lsf*) works "$@"; denied ;;'), failure("denied"));
    });

    it("is named after the original error when it cannot be deleted", () => {
        assert.deepEqual(runPublish('*/back.json) echo other >"$4" ;; deletefile*) denied ;;'), {
            status: 1,
            verdict: `publish: the manifest of ${STEM} was not read back intact: its content differs. ${INCOMPLETE}. Delete ${DIRECTORY}/${STEM}.json, which could not be removed: denied. ${FAILURE_HINT}`,
            stored: BOTH,
        });
    });

    it("is kept, with a reported failure, when only the listing for retention fails", () => {
        assert.deepEqual(runPublish('lsf*) if [ -e listed ]; then denied; else : >listed; works "$@"; fi ;;'), {
            status: 0,
            verdict: `retention: ${STEM} is stored and verified, but expired backups were not deleted: denied. Grant the permission to delete, or set backup.retention to bucket and add a lifecycle rule`,
            stored: BOTH,
        });
    });
});
