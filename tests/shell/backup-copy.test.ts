// A snapshot on its way to the store and back: backup/copy.sh, with a store that is made up.
import assert from "assert";

import { CONTENT, FOLDER, rclone, SAVED, sha256Of, STEM, stemOf, step, stored } from "../support/shell/backup-step";

const NAME = `${STEM}.db`;
const NO_BACKUP = "It is no backup, and has no manifest; backups of before are untouched";

function copies(troubles = "", before: string[] = []) {
    const shell = step("backup/copy", SAVED).has("work/snapshot.db", CONTENT);
    before.forEach((name) => shell.has(`data/${FOLDER}/${name}`));
    const { status } = shell.run(`${rclone(troubles)}\nmain`);
    return { status, verdict: shell.file("verdict"), stored: stored(shell) };
}
const done = (...beside: string[]) => ({ status: 0, verdict: undefined, stored: [...beside, NAME] });

describe("the upload of a snapshot", () => {
    it("goes into the folder of its cluster, which need not be there yet", () => {
        assert.deepEqual(copies(), done());
    });

    it("fails with the words of a store that does not take it", () => {
        const verdict = `upload: ${NAME} was not uploaded to ${FOLDER}: denied. Backups of before are untouched`;
        assert.deepEqual(copies("*--immutable*) denied ;;"), { status: 1, verdict, stored: [] });
    });

    it("fails when it cannot be read back", () => {
        const verdict = `read-back: ${NAME} was uploaded to ${FOLDER}, and cannot be read back: denied. ${NO_BACKUP}`;
        assert.deepEqual(copies("*/back.db) denied ;;"), { status: 1, verdict, stored: [NAME] });
    });

    it("fails when something else comes back", () => {
        const verdict = `read-back: the store gives back 6 bytes with SHA-256 ${sha256Of("other")} as ${NAME}, and was given 11 with ${SAVED.sha256}. ${NO_BACKUP}. Do not trust this store`;
        assert.deepEqual(copies('*/back.db) echo other >"$4" ;;'), { status: 1, verdict, stored: [NAME] });
    });
});

describe("what earlier runs have left in the store", () => {
    const old = `${stemOf(20)}.db`;
    const proven = [old, `${stemOf(20)}.json`];

    it("is deleted where it was never proven", () => {
        assert.deepEqual(copies("", [...proven, `${stemOf(21)}.db`]), done(...proven));
    });

    it("stays when its manifest was only missing from the list", () => {
        assert.deepEqual(copies(`'lsf --files-only ${FOLDER}') echo ${old} ;;`, proven), done(...proven));
    });

    it("stays when the list breaks off", () => {
        assert.deepEqual(copies(`'lsf --files-only ${FOLDER}') echo ${old}; denied ;;`, [old]), done(old));
    });

    it("stays when the second look breaks off, for the manifest may have been next", () => {
        assert.deepEqual(copies(`*--include*) echo ${old}; denied ;;`, [old]), done(old));
    });

    it("is not in the way of a backup when it cannot be deleted", () => {
        assert.deepEqual(copies("deletefile*) denied ;;", [old]), done(old));
    });
});
