// backup/copy.sh, with a fake store.
import assert from "node:assert/strict";
import { createHash } from "crypto";
import * as fs from "fs";
import * as path from "path";

import {
    CONTENT,
    COPY,
    DIRECTORY,
    FAILURE_HINT,
    rclone,
    SAVED,
    sha256Of,
    STEM,
    stemOf,
    step,
    stored,
} from "../support/shell/backup-step";

const NAME = `${STEM}.db`;
const NO_BACKUP = "It does not count as a backup";

function runCopy(faults = "", existing: string[] = []) {
    const shell = step("backup/copy", SAVED).has("work/snapshot.db", CONTENT);
    existing.forEach((name) => shell.has(`data/${DIRECTORY}/${name}`));
    const { status } = shell.run(`${rclone(faults)}\n${COPY}`);
    return { status, verdict: shell.file("verdict"), stored: stored(shell) };
}
const done = (...others: string[]) => ({ status: 0, verdict: undefined, stored: [...others, NAME] });

describe("the snapshot's hash", () => {
    const sha256 = (bytes: Buffer) => createHash("sha256").update(bytes).digest();
    const database = Buffer.alloc(512, "x");
    const complete = Buffer.concat([database, sha256(database)]);

    function copy(snapshot: Buffer) {
        const shell = step("backup/copy", { ...SAVED, sha256: "", source: "follower", size: String(snapshot.length) });
        fs.writeFileSync(path.join(shell.folder, "work/snapshot.db"), snapshot);
        const { out } = shell.run(`${rclone()}\nmain; facts_get sha256`);
        return [shell.file("verdict") ?? out.at(-1), stored(shell)];
    }

    it("is recorded for the manifest", () => {
        assert.deepEqual(copy(complete), [sha256(complete).toString("hex"), [NAME]]);
    });

    it("keeps a truncated or damaged snapshot out of the store", () => {
        const verdict = `save: the snapshot from follower does not match its hash, and was not uploaded. ${FAILURE_HINT}`;
        assert.deepEqual(copy(database), [verdict, []]);
        assert.deepEqual(copy(Buffer.from(complete).fill("y", 0, 1)), [verdict, []]);
    });
});

describe("the snapshot upload", () => {
    it("goes to the cluster's directory, which need not exist yet", () => {
        assert.deepEqual(runCopy(), done());
    });

    it("fails with the store's error when the store rejects it", () => {
        const verdict = `upload: cannot upload ${NAME} to ${DIRECTORY}: denied. ${FAILURE_HINT}`;
        assert.deepEqual(runCopy("*--immutable*) denied ;;"), { status: 1, verdict, stored: [] });
    });

    it("fails when the file cannot be read back", () => {
        const verdict = `read-back: ${NAME} was uploaded to ${DIRECTORY} but cannot be read back: denied. ${NO_BACKUP}. ${FAILURE_HINT}`;
        assert.deepEqual(runCopy("*--ignore-times*) denied ;;"), { status: 1, verdict, stored: [NAME] });
    });

    it("fails when the store returns different bytes", () => {
        const verdict = `read-back: the store returned 6 bytes with SHA-256 ${sha256Of("other")} for ${NAME}, but the upload had 11 bytes with ${SAVED.sha256}. ${NO_BACKUP}. Do not trust this store. ${FAILURE_HINT}`;
        assert.deepEqual(runCopy('*--ignore-times*) echo other >"$4" ;;'), { status: 1, verdict, stored: [NAME] });
    });
});

describe("a snapshot left by an earlier run", () => {
    const old = `${stemOf(20)}.db`;
    const verified = [old, `${stemOf(20)}.json`];

    it("is deleted if it was never verified", () => {
        assert.deepEqual(runCopy("", [...verified, `${stemOf(21)}.db`]), done(...verified));
    });

    it("is kept if the listing merely missed its manifest", () => {
        assert.deepEqual(runCopy(`'lsf --files-only ${DIRECTORY}') echo ${old} ;;`, verified), done(...verified));
    });

    it("is kept if the listing fails partway", () => {
        assert.deepEqual(runCopy(`'lsf --files-only ${DIRECTORY}') echo ${old}; denied ;;`, [old]), done(old));
    });

    it("is kept if the second listing fails partway, because the manifest may have come next", () => {
        assert.deepEqual(runCopy(`*--include*) echo ${old}; denied ;;`, [old]), done(old));
    });

    it("does not block the backup if it cannot be deleted", () => {
        assert.deepEqual(runCopy("deletefile*) denied ;;", [old]), done(old));
    });
});
