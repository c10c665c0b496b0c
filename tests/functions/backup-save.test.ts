// backup/save.sh with a complete, a missing and an unreadable snapshot.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { clock, FAILURE_HINT, SAVED, step } from "../support/shell/backup-step";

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
        const facts = ["source follower", "cluster a1", `pod ${SAVED.pod}`, "size 544", "revision 27", "keys 5"];
        assert.deepEqual(runSave(COMPLETE), { status: 0, verdict: undefined, facts });
    });

    it("for a rollback waits until the writes are stopped", () => {
        const stopsAfter = (sleeps: number) =>
            `SAFETY=yes ${clock(100)}
            query_etcd() { if [ "$slept" -ge ${sleeps} ]; then echo 'memberID:1 alarm:NOSPACE '; else echo 'memberID:71 alarm:NOSPACE '; fi; }`;
        assert.equal(runSave(COMPLETE, stopsAfter(2)).status, 0);
        const verdict = `save: the rollback did not stop the writes within 300 s. ${FAILURE_HINT}`;
        assert.deepEqual(runSave(COMPLETE, stopsAfter(5)), { status: 1, verdict, facts: [] });
    });

    it("fails when the member sends no snapshot", () => {
        const verdict = `save: cannot save a snapshot from follower: refused. ${FAILURE_HINT}`;
        assert.deepEqual(runSave(), { status: 1, verdict, facts: [] });
    });

    it("fails when the snapshot cannot be read", () => {
        const verdict = `save: the snapshot from follower cannot be read, and was not uploaded: Error: invalid database. ${FAILURE_HINT}`;
        assert.deepEqual(runSave(Buffer.alloc(0)), { status: 1, verdict, facts: [] });
    });
});
