// The manifest, which makes a file a backup: backup/publish.sh, with a store that is made up.
import assert from "assert";

import { FOLDER, rclone, SAVED, STEM, step, stored } from "../support/shell/backup-step";

const NO_BACKUP = "It is no backup; backups of before are untouched";
const BOTH = [`${STEM}.db`, `${STEM}.json`];

function publishes(troubles = "", facts: Record<string, string> = {}) {
    const shell = step("backup/publish", { ...SAVED, proven: SAVED.sha256, ...facts });
    const { status } = shell
        .has("work/manifest.json", "{}")
        .has(`data/${FOLDER}/${STEM}.db`)
        .run(`${rclone(troubles)}\nmain`);
    return { status, verdict: shell.file("verdict"), stored: stored(shell) };
}
const withoutManifest = (verdict: string) => ({ status: 1, verdict, stored: [`${STEM}.db`] });

describe("the manifest of a backup", () => {
    it("is written beside what was proven", () => {
        assert.deepEqual(publishes(), { status: 0, verdict: `proven: ${FOLDER}/${STEM}.db`, stored: BOTH });
    });

    it("is not written when another file was proven, or none", () => {
        const refused = withoutManifest(`unproven: ${STEM} was not proven, so no manifest is written`);
        assert.deepEqual(publishes("", { proven: "another" }), refused);
        assert.deepEqual(publishes("", { proven: "", sha256: "" }), refused);
    });

    it("fails the backup when the store does not take it", () => {
        assert.deepEqual(
            publishes("*--immutable*) denied ;;"),
            withoutManifest(`publish: the manifest of ${STEM} was not written to ${FOLDER}: denied. ${NO_BACKUP}`),
        );
    });

    it("is taken back unless it is read back as it was written, and without a complaint", () => {
        const failure = (why: string) =>
            withoutManifest(
                `publish: the manifest of ${STEM} is not read back as it was written: ${why}. ${NO_BACKUP}`,
            );
        assert.deepEqual(publishes('*/back.json) echo other >"$4" ;;'), failure("it is another one"));
        assert.deepEqual(publishes('*/back.json) works "$@"; denied ;;'), failure("denied"));
    });

    it("is taken back unless a whole list shows that its file is still there", () => {
        const failure = (why: string) =>
            withoutManifest(`publish: ${STEM}.db is not in ${FOLDER} any more: ${why}. ${NO_BACKUP}`);
        assert.deepEqual(publishes(`lsf*) echo ${STEM}.json ;;`), failure("somebody deleted it"));
        assert.deepEqual(publishes('lsf*) works "$@"; denied ;;'), failure("denied"));
    });

    it("is named, with the first reason, when the store does not let it be taken back", () => {
        assert.deepEqual(publishes('*/back.json) echo other >"$4" ;; deletefile*) denied ;;'), {
            status: 1,
            verdict: `publish: the manifest of ${STEM} is not read back as it was written: it is another one. ${NO_BACKUP}. Delete ${FOLDER}/${STEM}.json, which could not be taken back: denied`,
            stored: BOTH,
        });
    });

    it("stays when only the list for retention cannot be had, which is told", () => {
        assert.deepEqual(publishes('lsf*) if [ -e listed ]; then denied; else : >listed; works "$@"; fi ;;'), {
            status: 0,
            verdict: `retention: ${STEM} is there and proven, and what is too old was not deleted: denied. Nothing else is wrong; the store fills up if this goes on`,
            stored: BOTH,
        });
    });
});
