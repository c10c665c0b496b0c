// The scripts that give the archiver its store. The archive tier runs them with the real rclone and Node.js.
import assert from "assert";
import * as path from "path";

import { fingerprintOf, KEY, step } from "../support/shell/backup-step";

describe("the archiver's launcher", () => {
    it("replaces itself with Node.js unless it is PID 1", () => {
        const shell = step("backup/archiver").has("data/node", '#!/bin/sh\necho "$$ $*"');
        const { out } = shell.run('chmod +x "$DATA_ROOT/node"; PATH=$DATA_ROOT:$PATH; echo $$; main record');
        assert.deepEqual(out, [out[0], `${out[0]} --max-semi-space-size=2 /archiver/main.js record`]);
    });
});

describe("the courier", () => {
    const STOP = 'echo stop >"$COURIER_DIR/pipe"';

    /** Runs the courier until it ends, while `client` writes to its pipe. `serve` only prints its arguments. */
    function run(client: string, shell = step("backup/courier"), before = "") {
        const { status, out } = shell.run(`
            sleep() { usleep 10000; }
            serve() { echo "serves $*"; }
            stop_with_restore() { echo "waits for the restore"; ${STOP}; }
            ${before}
            ({ until [ -p "$COURIER_DIR/pipe" ]; do sleep 1; done; ${client}; } &)
            main`);
        return [status, ...out.map((line) => line.replace(shell.folder, ""))];
    }

    it("serves a request in a directory of its own, and ends when it is told to", () => {
        const requests = `printf '../../a get x/y f1\\nstop\\n' >"$COURIER_DIR/pipe"`;
        assert.deepEqual(run(requests), [0, "serves /work/courier/a get x/y f1"]);
    });

    it("reuses the pipe after its container has restarted", () => {
        assert.deepEqual(run(STOP, undefined, 'mkdir -p "$COURIER_DIR"; mkfifo "$COURIER_DIR/pipe"'), [0]);
    });

    it("goes on after a signal has interrupted the wait for a request", () => {
        const interruptedOnce = 'read() { if [ -z "${was:-}" ]; then was=1; return 1; fi; command read "$@"; }';
        assert.deepEqual(run(STOP, undefined, interruptedOnce), [0]);
    });

    it("ends with the restore, in a restore's pod", () => {
        const restoring = step("backup/courier").with({ BACKUP_SELECTOR: "now" });
        assert.deepEqual(run(":", restoring), [0, "waits for the restore"]);
        const { out } = step("backup/courier").run(`
            sleep() { echo waits; facts_set ended yes; }
            mkdir "$COURIER_DIR"; stop_with_restore; cat "$COURIER_DIR/pipe"`);
        assert.deepEqual(out, ["waits", "stop"]);
    });

    it("runs the script of each action, records only a base's results, and reports the exit status", () => {
        const serve = (action: string, code: number) => {
            const shell = step("backup/courier").with({ BASE_RESULTS: "results" });
            const { out } = shell.run(`
                sh() { echo "\${1##*/} [$RESULTS_NAME]"; return ${code}; }
                serve "$WORK_DIR" ${action} . ''`);
            return `${out.join()} ${shell.file("work/status")}`;
        };
        assert.deepEqual(
            [serve("copy", 0), serve("publish", 0), serve("fetch", 0), serve("list", 3)],
            ["copy.sh [results] 0", "publish.sh [results] 0", "fetch.sh [] 0", "transfer.sh [] 3"],
        );
    });
});

describe("a transfer for the archiver", () => {
    /** The calls of rclone without their options, or the failure message. rclone fails with `error`, if there is one. */
    function transfer(request: string, { error = "", encrypted = false } = {}) {
        const shell = step("backup/transfer");
        if (encrypted) {
            shell.with({ ENCRYPTED_WITH: "keys" }).has("secrets/backup-key/key", KEY);
        }
        const { status, out } = shell.run(`
            exec 5>&1
            rclone() { cat; }
            store_rclone() {
                shift
                echo "$*\${RCLONE_CONFIG_SEALED_SUFFIX:+ as $RCLONE_CONFIG_SEALED_REMOTE/*$RCLONE_CONFIG_SEALED_SUFFIX}" >&5
                STORE_ERROR='${error}'
                [ -z "$STORE_ERROR" ]
            }
            main ${request}`);
        const calls = out.join().replaceAll(`${path.join(shell.folder, "work")}/`, "");
        return status === 0 ? calls.replace(/ --(?!recursive)\S+( (sp|\d))?/g, "") : shell.file("verdict");
    }

    it("lists, uploads, downloads or deletes below the directory of the cluster's name", () => {
        assert.equal(transfer("list . ''"), "lsf store:bucket/set");
        assert.equal(transfer("tree a1 ''"), "lsf --recursive store:bucket/set/a1");
        assert.equal(transfer("put a1 ''"), "copy files store:bucket/set/a1");
        assert.equal(transfer("get a1 ''"), "copy names store:bucket/set/a1 files");
        assert.equal(transfer("delete a1 ''"), "delete names store:bucket/set/a1");
        assert.equal(transfer("delete a1/../.. ''"), "store: a1/../.. is outside this cluster's directory");
    });

    it("encrypts with the current key, and decrypts only the files that name one", () => {
        const sealed = `as store:bucket/set/a1/*.${fingerprintOf(KEY)}.enc`;
        const encrypted = { encrypted: true };
        assert.equal(transfer("put a1 ''", encrypted), `copy files sealed: ${sealed}`);
        assert.equal(transfer(`get a1 ${fingerprintOf(KEY)}`, encrypted), `copy names sealed: files ${sealed}`);
        assert.equal(transfer("get a1 ''", encrypted), "copy names store:bucket/set/a1 files");
    });

    it("takes a missing directory for an empty one, and reports every other error", () => {
        assert.equal(transfer("list a1 ''", { error: "directory not found" }), "lsf store:bucket/set/a1");
        for (const action of ["list", "put"]) {
            const message = `store: cannot ${action} files in store:bucket/set: denied`;
            assert.equal(transfer(`${action} a1 ''`, { error: "denied" }), message);
        }
    });
});
