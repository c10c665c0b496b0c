// The modules that backup steps share: facts, the child process, and results.
import assert from "node:assert/strict";

import { step } from "../support/shell/backup-step";

describe("a backup fact", () => {
    it("is empty until it is set, and then has the latest value", () => {
        const called = step("backup/copy").run(
            "facts_get doing; facts_set doing this; facts_set doing 'that one'; facts_set size 1; facts_get doing",
        );
        assert.deepEqual(called, { status: 0, out: ["that one"], said: "" });
    });
});

describe("the child process of a terminated backup step", () => {
    /** Process 42 outlives every background job. */
    const stopChild = (code: string) =>
        step("backup/copy").run(`
            exec 3>&1
            CHILD=42 killed=0 slept=0
            kill() { echo "kill $*" >&3; return "$killed"; }
            sleep() { echo "sleep $*" >&3; return "$slept"; }
            wait() { command wait; echo "wait $*"; }
            ${code}
            step_stop_child`).out;

    it("receives TERM, and KILL only after ten seconds", () => {
        assert.deepEqual(stopChild(""), ["kill 42", "sleep 10", "kill -9 42", "wait 42"]);
        assert.deepEqual(stopChild("slept=143"), ["kill 42", "sleep 10", "wait 42"]);
    });

    it("is neither killed nor awaited when it has exited or does not exist", () => {
        assert.deepEqual(stopChild("killed=1"), ["kill 42"]);
        assert.deepEqual(stopChild("CHILD=''"), []);
    });
});

describe("the backup results", () => {
    const writeResults = (name: string, status = 0) =>
        step("backup/copy").with({ RESULTS_NAME: name }).run(`
            exec 3>&1
            kube() { echo "$*" >&3; KUBE_ERROR=forbidden; return ${status}; }
            results_write '"running":"uid copy"'`);

    it("are merged into their ConfigMap, if one is configured", () => {
        const patch =
            'patch configmap results --field-manager=etcd-pods --type=merge -p {"data":{"running":"uid copy"}}';
        assert.deepEqual(writeResults("results"), { status: 0, out: [patch], said: "" });
        assert.deepEqual(writeResults(""), { status: 0, out: [], said: "" });
    });

    it("are logged, without failing the step, when they cannot be written", () => {
        const { status, said } = writeResults("results", 1);
        assert.equal(status, 0);
        assert.match(said, /: cannot record the result in ConfigMap results: forbidden\n$/);
    });

    it("are served by a web server that runs the script again for each request", () => {
        const shell = step("backup/serve");
        // `exec` bypasses stubs, so the real httpd runs and exits on an invalid port.
        const { out, said } = shell.run("SCRIPTS_DIR=/scripts METRICS_PORT=127.0.0.1:none; main");
        assert.deepEqual(out, []);
        assert.match(said, /^httpd: bad port .*none/m);
        assert.equal(
            shell.file("state/www/cgi-bin/index.cgi"),
            "#!/toolbox/sh\nexec /toolbox/sh /scripts/backup/serve.sh",
        );
    });
});
