// What the steps of a backup share: their notes, the command that they wait for, and how their results get out of the pod.
import assert from "assert";

import { step } from "../support/shell/backup-step";

describe("a note of a backup's step", () => {
    it("is nothing before the first one, and then what was noted last", () => {
        const called = step("backup/copy").run(
            "facts_get doing; facts_set doing this; facts_set doing 'that one'; facts_set size 1; facts_get doing",
        );
        assert.deepEqual(called, { status: 0, out: ["that one"], said: "" });
    });
});

describe("the command that a backup's step waits for when it is stopped", () => {
    /** Process 42 outlasts whatever is begun in the background. */
    const ends = (code: string) =>
        step("backup/copy").run(`
            exec 3>&1
            CHILD=42 killed=0 slept=0
            kill() { echo "kill $*" >&3; return "$killed"; }
            sleep() { echo "sleep $*" >&3; return "$slept"; }
            wait() { command wait; echo "wait $*"; }
            ${code}
            step_stop_child`).out;

    it("is asked to end, and killed after ten seconds but no sooner", () => {
        assert.deepEqual(ends(""), ["kill 42", "sleep 10", "kill -9 42", "wait 42"]);
        assert.deepEqual(ends("slept=143"), ["kill 42", "sleep 10", "wait 42"]);
    });

    it("is neither killed nor waited for when it has ended, or there is none", () => {
        assert.deepEqual(ends("killed=1"), ["kill 42"]);
        assert.deepEqual(ends("CHILD=''"), []);
    });
});

describe("the results of a backup", () => {
    const notes = (name: string, status = 0) =>
        step("backup/copy").with({ RESULTS_NAME: name }).run(`
            exec 3>&1
            kube() { echo "$*" >&3; KUBE_ERROR=forbidden; return ${status}; }
            results_write '"running":"uid copy"'`);

    it("are merged into their ConfigMap, where there is one", () => {
        const patch =
            'patch configmap results --field-manager=etcd-pods --type=merge -p {"data":{"running":"uid copy"}}';
        assert.deepEqual(notes("results"), { status: 0, out: [patch], said: "" });
        assert.deepEqual(notes(""), { status: 0, out: [], said: "" });
    });

    it("fail nothing when they cannot be written, and the log says so", () => {
        const { status, said } = notes("results", 1);
        assert.equal(status, 0);
        assert.match(said, /: ConfigMap results was not written, so others do not hear of this: forbidden\n$/);
    });

    it("are served by a web server that runs the script again for each request", () => {
        const shell = step("backup/serve");
        // Nothing can stand in for what is run by `exec`: the real one ends at a port that is none.
        const { out, said } = shell.run("SCRIPTS_DIR=/scripts METRICS_PORT=127.0.0.1:none; main");
        assert.deepEqual(out, []);
        assert.match(said, /^httpd: bad port .*none/m);
        assert.equal(
            shell.file("state/www/cgi-bin/index.cgi"),
            "#!/toolbox/sh\nexec /toolbox/sh /scripts/backup/serve.sh",
        );
    });
});
