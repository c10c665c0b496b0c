// The script that starts the program of backup-restore/. The archive tier runs it with the real Node.js.
import assert from "node:assert/strict";

import { SCRIPTS } from "../../tools/support/scripts";
import { step } from "../support/shell/backup-step";

describe("the archiver's launcher", () => {
    it("replaces itself with Node.js unless it is PID 1", () => {
        const shell = step("backup/archiver").has("data/node", '#!/bin/sh\necho "$$ $*"');
        const { out } = shell.run('chmod +x "$DATA_ROOT/node"; PATH=$DATA_ROOT:$PATH; echo $$; main record');
        assert.deepEqual(out, [out[0], `${out[0]} --max-semi-space-size=2 ${SCRIPTS}/archiver/main.js record`]);
    });

    it("ends an attached query when its input closes, and otherwise passes on its status", () => {
        const statusOf = (program: string, input: string) =>
            step("backup/archiver")
                .has("data/node", `#!/bin/sh\n${program}`)
                .run(`cd "$DATA_ROOT"; chmod +x node; mkfifo open; PATH=$PWD:$PATH; main --attached windows ${input}`)
                .status;
        assert.equal(statusOf("exec sleep 600", "</dev/null"), 143);
        assert.equal(statusOf('[ "$3" = windows ] && exit 3', "<>open"), 3);
    });

    it("fetches the status without Node.js", () => {
        const { out } = step("backup/archiver").run('sh "$SCRIPTS_DIR/backup/archiver.sh" status 2>&1 || true');
        assert.match(out.join(), /^wget: can't connect to remote host \(127\.0\.0\.1\)/);
    });
});
