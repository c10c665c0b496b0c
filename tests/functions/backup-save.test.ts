// backup/save.sh with a complete, a missing and a truncated snapshot.
import assert from "node:assert/strict";
import { createHash } from "crypto";
import * as fs from "fs";
import * as path from "path";

import { FAILURE_HINT, SAVED, step } from "../support/shell/backup-step";

const sha256 = (bytes: Buffer) => createHash("sha256").update(bytes).digest();
const DATABASE = Buffer.alloc(512, "x");
const COMPLETE = Buffer.concat([DATABASE, sha256(DATABASE)]);

function runSave(sent?: Buffer) {
    const shell = step("backup/save");
    if (sent) {
        fs.writeFileSync(path.join(shell.folder, "data/sent"), sent);
    }
    const { status } = shell.run(`
        source_await() { SOURCE=follower CLUSTER=a1; }
        source_check_free_space() { :; }
        source_save_snapshot() { CTL_ERROR=refused; cp "$DATA_ROOT/sent" "$SNAPSHOT"; }
        etcdutl() { echo 'f00d, 27, 5, 544 B'; }
        main`);
    const facts = shell
        .file("work/facts")!
        .split("\n")
        .filter((line) => !/^(taken|time) /.test(line));
    return { status, verdict: shell.file("verdict")?.replace(shell.folder, ""), facts };
}

describe("saving a snapshot", () => {
    it("records its facts for the later steps", () => {
        const facts = [
            "source follower",
            "cluster a1",
            `pod ${SAVED.pod}`,
            "size 544",
            `sha256 ${sha256(COMPLETE).toString("hex")}`,
            "revision 27",
            "keys 5",
        ];
        assert.deepEqual(runSave(COMPLETE), { status: 0, verdict: undefined, facts });
    });

    it("fails when the member sends no snapshot", () => {
        const verdict = `save: cannot save a snapshot from follower: refused. ${FAILURE_HINT}`;
        assert.deepEqual(runSave(), { status: 1, verdict, facts: [] });
    });

    it("fails when the snapshot is truncated", () => {
        const verdict = `save: /work/snapshot.db has no hash at its end: it is truncated or not a snapshot. The snapshot came from follower and was not uploaded. ${FAILURE_HINT}`;
        assert.deepEqual(runSave(DATABASE), { status: 1, verdict, facts: [] });
    });
});
