// What backup/save.sh makes of the snapshot that a member sends, or does not.
import assert from "assert";
import { createHash } from "crypto";
import * as fs from "fs";
import * as path from "path";

import { SAVED, step } from "../support/shell/backup-step";

const sha256 = (bytes: Buffer) => createHash("sha256").update(bytes).digest();
const DATABASE = Buffer.alloc(512, "x");
const WHOLE = Buffer.concat([DATABASE, sha256(DATABASE)]);

function saves(sent?: Buffer) {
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

describe("the snapshot that a backup takes", () => {
    it("is described for the steps after it", () => {
        const facts = [
            "source follower",
            "cluster a1",
            `pod ${SAVED.pod}`,
            "size 544",
            `sha256 ${sha256(WHOLE).toString("hex")}`,
            "revision 27",
            "keys 5",
        ];
        assert.deepEqual(saves(WHOLE), { status: 0, verdict: undefined, facts });
    });

    it("fails the backup when it does not come", () => {
        const verdict =
            "save: no snapshot came from follower: refused. Nothing was uploaded; backups of before are untouched";
        assert.deepEqual(saves(), { status: 1, verdict, facts: [] });
    });

    it("goes no further when it is cut short", () => {
        const verdict =
            "save: /work/snapshot.db has no hash at its end: it is only a part of a snapshot, or none. It came so from follower, and was not uploaded; backups of before are untouched";
        assert.deepEqual(saves(DATABASE), { status: 1, verdict, facts: [] });
    });
});
