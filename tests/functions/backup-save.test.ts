// backup/save.sh with a complete, a missing and an unreadable snapshot.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { FAILURE_HINT, SAVED, step } from "../support/shell/backup-step";

const COMPLETE = Buffer.alloc(544, "x");

function runSave(sent?: Buffer, code = "") {
    const shell = step("backup/save");
    if (sent) {
        fs.writeFileSync(path.join(shell.folder, "data/sent"), sent);
    }
    const { status } = shell.run(`
        source_await() { SOURCE=follower CLUSTER=a1; }
        source_check_free_space() { :; }
        source_save_snapshot() { CTL_ERROR=refused; cp "$DATA_ROOT/sent" "$SNAPSHOT"; }
        etcdutl() { [ -s "$SNAPSHOT" ] && echo 'f00d, 27, 5, 544 B' || { echo 'Error: invalid database' >&2; return 1; }; }
        ${code}
        main`);
    const facts =
        shell
            .file("work/facts")
            ?.split("\n")
            .filter((line) => !/^(taken|time) /.test(line)) ?? [];
    return { status, verdict: shell.file("verdict")?.replace(shell.folder, ""), facts };
}

describe("saving a snapshot", () => {
    it("records its facts for the later steps", () => {
        const facts = ["cluster a1", "source follower", `pod ${SAVED.pod}`, "size 544", "revision 27", "keys 5"];
        assert.deepEqual(runSave(COMPLETE), { status: 0, verdict: undefined, facts });
    });

    it("asks no member for a rollback's safety copy, which is already there", () => {
        const copied = `SAFETY_SOURCE=volume; source_await() { false; }; cp "$DATA_ROOT/sent" "$SNAPSHOT"`;
        const facts = ["source volume", `pod ${SAVED.pod}`, "size 544", "revision 27", "keys 5"];
        assert.deepEqual(runSave(COMPLETE, copied), { status: 0, verdict: undefined, facts });
    });

    it("fails when the member sends no snapshot", () => {
        const verdict = `save: cannot save a snapshot from follower: refused. ${FAILURE_HINT}`;
        assert.deepEqual(runSave(), { status: 1, verdict, facts: [] });
    });

    it("fails when the snapshot cannot be read", () => {
        const verdict = `save: the snapshot from follower cannot be read, and was not uploaded: Error: invalid database. ${FAILURE_HINT}`;
        assert.deepEqual(runSave(Buffer.alloc(0)), { status: 1, verdict, facts: ["cluster a1"] });
    });
});
