// The processes of a pod: which waits for which, and how TERM reaches all of them at any point.
import assert from "node:assert/strict";

import { Shell } from "../support/shell/functions";

const START = ["member/start"];

describe("TERM", () => {
    it("stops the reconcile loop first, so that it changes nothing more, and then etcd", () => {
        const ends = (code: string) =>
            new Shell(START).run(`kill() { echo "kill $1"; false; }\n${code}\nprocess_on_term\nwait`).out.join();
        assert.equal(ends("RECONCILER=5 CHILD=6"), "kill 5,kill 6");
        assert.equal(ends("CHILD=6"), "kill 6");
        assert.equal(ends("RECONCILER=5"), "kill 5");
        assert.equal(ends(""), "", "before anything runs");
        const forked = new Shell(START).run('process_on_term; echo "${!:-nothing}"; wait').out;
        assert.deepEqual(forked, ["nothing"], "a fork would overwrite $! for the interrupted code");
    });

    it("does not interrupt the wait for a process that keeps running, like etcd during a leadership transfer", () => {
        const { out } = new Shell(START).run(
            `(
                for i in 1 2 3 4; do command sleep 0.1; kill -TERM $$; done
                command sleep 1
                exit 7
            ) &
            result=0; process_wait $! || result=$?
            echo "$result $TERMINATING"`,
        );
        assert.deepEqual(out, ["7 yes"]);
    });

    it("reaches a child that was started just before it arrived", () => {
        const { out } = new Shell(START).run(
            `TERMINATING=yes
            command sleep 8 &
            result=0; process_run_child $! || result=$?
            echo "$result$CHILD"`,
        );
        assert.deepEqual(out, ["143"]);
    });

    /** Waits until the child has written this file, which shows that it has dropped the parent's trap. */
    const RUNS = 'runs() { until [ -e "$STATE_DIR/runs" ]; do command sleep 0.05; done; }';

    /** Swallows TERM twice, as a child may right after a fork. */
    const DEAF = `deaf() {
        trap 'trap "trap - TERM" TERM' TERM
        : >"$STATE_DIR/runs"
        for i in $(seq 200); do command sleep 0.05; done
    }
    ${RUNS}`;

    it("is repeated for a child that has swallowed it", () => {
        const came = (code: string) => new Shell(START).run(`${DEAF}\ndeaf &\nchild=$!\nruns\n${code}`).out;
        const watched = 'result=0; process_run_child "$child" || result=$?; echo "$result"';
        assert.deepEqual(came(`TERMINATING=yes\n${watched}`), ["143"], "before it was waited for");
        assert.deepEqual(came(`(command sleep 0.2; kill -TERM $$) &\n${watched}`), ["143"], "while it was");
    });

    it("is sent to etcd by the reconcile loop when a recovery needs a restart", () => {
        const { out } = new Shell(START).has("state/plan", "restart\nset-0=url\ntoken").run(
            `${RUNS}
            etcd() { : >"$STATE_DIR/runs"; command sleep 8; }
            preflight_recovery() { :; }
            recovery_begin() { :; }
            # Like the real loop, it does nothing before etcd has answered.
            reconcile_loop() { runs; reconcile_try_remediation; command sleep 8; }
            result=0; launch_etcd || result=$?
            echo "$result"`,
        );
        assert.deepEqual(out, ["143"]);
    });

    it("is sent to etcd when the reconcile loop dies, which would otherwise go unnoticed", () => {
        const { out } = new Shell(START).has("state/plan", "restart\nset-0=url\ntoken").run(
            `${RUNS}
            etcd() { : >"$STATE_DIR/runs"; command sleep 3; }
            etcd_http_get() { runs; }
            reconcile_round() { exit 2; }
            result=0; launch_etcd || result=$?
            echo "$result"`,
        );
        assert.deepEqual(out, ["143"]);
    });

    it("stops the reconcile loop after etcd exits, even if the loop swallows it", () => {
        const { out } = new Shell(START).has("state/plan", "restart\nset-0=url\ntoken").run(
            `${DEAF}
            etcd() { runs; }
            reconcile_loop() { deaf; echo lives; }
            launch_etcd
            echo "ended$RECONCILER"`,
        );
        assert.deepEqual(out, ["ended"]);
    });

    it("is all that a member waits for after it has left", () => {
        const idles = (code: string) => {
            const shell = new Shell(START).has("state/leaving", "5");
            const { out, status } = shell.run(
                `n=0
                process_run_child() { n=$((n + 1)); echo waits; if [ "$n" = 2 ]; then TERMINATING=yes; fi; [ "$n" -lt 5 ] || exit 9; }
                ${code}
                idle_after_leaving`,
            );
            return { out, status, phase: shell.file("state/phase") };
        };
        assert.deepEqual(idles(""), { out: ["waits", "waits"], status: 0, phase: "waiting" });
        assert.deepEqual(idles("TERMINATING=yes"), { out: [], status: 0, phase: "waiting" });
        const forgets = 'process_run_child() { echo waits; rm -f "$STATE_DIR/leaving"; }';
        assert.deepEqual(idles(forgets), { out: ["waits", "waits"], status: 0, phase: "waiting" });
    });

    it("is overdue after the grace period, so a pod that is still desired cancels leaving", () => {
        const keeps = (code: string, since = "1000", ordinal = 1) => {
            const shell = new Shell(START, ordinal).has("state/leaving", since);
            const { said } = shell.run(`clock_read() { NOW=1240; }\n${code}\nscale_down_cancel_if_overdue`);
            const kept = shell.file("state/leaving") !== undefined;
            assert.equal(/was leaving but was never stopped, and is needed/.test(said), !kept);
            return kept;
        };
        assert.equal(keeps(""), false);
        assert.equal(keeps("", "1001"), true);
        assert.equal(keeps("STS_REPLICAS=1"), true);
        assert.equal(keeps("STS_LIVE=no"), true);
        assert.equal(keeps("kube_read_statefulset() { return 1; }"), true);
        assert.equal(keeps("", "9999"), true, "a timestamp from another boot");
    });
});

describe("member/start.sh", () => {
    const mains = (code: string) =>
        new Shell(START).run(
            `decide() { echo new >"$STATE_DIR/plan"; }
            handle_exit() { echo "exit $1"; exit; }
            sleep() { exit; }
            ${code}
            main`,
        );

    it("acts on etcd's exit status and on whether a plan exists", () => {
        assert.deepEqual(mains("launch_etcd() { return 3; }").out, ["exit 3"]);
        assert.deepEqual(mains("launch_etcd() { :; }").out, ["exit 0"]);
        assert.match(mains("decide() { exit 7; }").said, /deciding how to start failed with status 7; trying again/);
        assert.match(mains("decide() { :; }").said, /deciding how to start failed with status 0; trying again/);
        const planned = 'decide() { echo new >"$STATE_DIR/plan"; exit 7; }\nlaunch_etcd() { :; }';
        assert.deepEqual(mains(planned).out, ["exit 0"]);
        // The status is needed to count a learner's crashes.
        const ends = (status: number) =>
            new Shell(START)
                .has("state/plan", "restart\nset-0=url\ntoken")
                .run(
                    `etcd() { return ${status}; }\nreconcile_loop() { :; }\nresult=0; launch_etcd || result=$?; echo "$result"`,
                ).out;
        assert.deepEqual([ends(0), ends(2)], [["0"], ["2"]]);
    });
});

describe("the reconcile loop", () => {
    it("begins when etcd answers, and sleeps longer once everything is settled", () => {
        const shell = new Shell(START);
        const { out } = shell.run(
            `n=0 rounds=0
            etcd_http_get() { n=$((n + 1)); [ "$n" -gt 2 ]; }
            sleep() { echo "sleep $1"; if [ "$rounds" -ge 3 ]; then exit; fi; }
            reconcile_round() { rounds=$((rounds + 1)); echo "round $(file_read "$STATE_DIR/phase")"; [ "$rounds" = 2 ]; }
            log_phase starting
            reconcile_loop`,
        );
        const rounds = ["round running", "sleep 0.5", "round running", "sleep 5", "round running", "sleep 0.5"];
        assert.deepEqual(out, ["sleep 0.3", "sleep 0.3", ...rounds]);
    });
});

describe("the preStop log", () => {
    const logs = (shell: Shell) => ({
        said: shell.run("log hello").said,
        console: shell.file("nowhere/console") ?? "",
    });
    const pod = () => new Shell(["member/pre-stop"]);

    it("goes to the container log if that is writable", () => {
        const writable = logs(pod().has("nowhere/console", "etcd's own"));
        assert.equal(writable.said, "");
        assert.match(writable.console, /^etcd's own\n.*set-0: hello$/);
        assert.match(logs(pod()).said, /set-0: hello/);
    });
});

describe("a pod's status", () => {
    it("can be written by a hook and the reconcile loop at the same time", () => {
        const shell = new Shell(["lib/env"]);
        const { out, said } = shell.run(
            `mv() {
                unset -f mv
                sh -c 'for each in env file log; do . "$SCRIPTS_DIR/lib/$each.sh"; done; log_status "the other one"'
                mv "$@"
            }
            log_status 'this one'
            echo continues`,
        );
        assert.deepEqual(out, ["continues"], said);
        assert.equal(shell.file("state/status"), "this one");
    });
});
