// The scripts that start the archiver and its rclone. The archive tier runs them with the real rclone and Node.js.
import assert from "node:assert/strict";

import { SCRIPTS } from "../../tools/support/scripts";
import { fingerprintOf, KEY, step } from "../support/shell/backup-step";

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

describe("rclone for the archiver", () => {
    /** What rclone is started with, or the failure message. */
    function started(key: string, keys: Record<string, string> = { key: KEY }) {
        const program = `case $3 in obscure) cat ;; *) echo "$* $RCLONE_RETRIES $RCLONE_CONFIG_SEALED_PASSWORD$RCLONE_CONFIG_SEALED_SUFFIX in $RCLONE_CONFIG_SEALED_REMOTE" ;; esac`;
        const shell = step("backup/rclone")
            .with({ ENCRYPTED_WITH: "keys" })
            .has("data/rclone", `#!/bin/sh\n${program}`);
        Object.entries(keys).forEach(([name, text]) => shell.has(`secrets/backup-key/${name}`, text));
        const { status, out } = shell.run(
            `chmod +x "$DATA_ROOT/rclone"; PATH=$DATA_ROOT:$PATH; main '${key}' there ls a`,
        );
        return status === 0 ? out.join().trim() : shell.file("verdict");
    }
    const sealed = (key: string) => `--config  ls a 3 ${key}.${fingerprintOf(key)}.enc in there`;

    it("gets the current key, the one with that fingerprint, or none", () => {
        assert.equal(started("current"), sealed(KEY));
        assert.equal(started(fingerprintOf("old"), { key: KEY, previous: "old" }), sealed("old"));
        assert.equal(started(""), "--config  ls a 3  in");
    });

    it("does not start with a weak or missing key", () => {
        assert.match(started("current", { key: "short" })!, /^key: .*at least 32 characters/);
        assert.match(started(fingerprintOf("old"))!, /^key: .*key of fingerprint/);
    });
});
