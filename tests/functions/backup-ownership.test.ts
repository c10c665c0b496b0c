// How a new backup.volume becomes writable: backup/gate.sh and backup/own-volume.sh.
import assert from "node:assert/strict";

import { step } from "../support/shell/backup-step";

const FORBIDDEN = "KUBE_ERROR=forbidden; return 1";
const patch = (suspend: boolean) =>
    `patch job volume --field-manager=etcd-pods --type=merge -p ${JSON.stringify({ spec: { suspend } })}`;

describe("the backup before a change", () => {
    const required = ["BACKUP_JOB", "BEFORE_CHANGE", "RESULTS_NAME", "DESIRED_REPLICAS", "DESIRED_IMAGE"];
    const gate = (results: string, job = "volume") =>
        step("backup/gate")
            .with({ ...Object.fromEntries(required.map((name) => [name, "1"])), VOLUME_JOB: job, BACKUP_UID: "uid" })
            .has("state/results", results);
    const NEW = "failed-run uid\nfailed new-volume: not writable";

    it("recognizes its own failure on a new volume", () => {
        assert.ok(gate(NEW).succeeds("is_volume_new"));
        assert.ok(!gate(NEW, "").succeeds("is_volume_new"));
        assert.ok(!gate(NEW.replace("uid", "other")).succeeds("is_volume_new"));
        assert.ok(!gate("failed-run uid\nfailed store: denied").succeeds("is_volume_new"));
    });

    it("yields to the volume's Job instead of failing, and then follows the next attempt", () => {
        const { status, out } = gate(NEW).run(`
            FAILED_BEFORE=0 TRIES=1 JOB_FAILED=1 JOB_DONE=no
            read_job() { :; }; read_results() { :; }; are_enough_ready() { echo yes; }
            yield_to_volume_job() { echo yield; JOB_DONE=yes; }
            allow_change() { echo finish; }; exit_without_backup() { echo "fail $1"; exit 1; }
            follow`);
        assert.deepEqual([status, out], [0, ["yield", "finish"]]);
    });

    it("pauses until the volume is writable, or fails if that takes too long", () => {
        const pause = (isLate: string) =>
            gate(NEW).run(`
                suspend_job() { echo suspend; }; resume() { echo resume; }; exit_without_backup() { echo "fail $1"; exit; }
                event_report_status() { :; }; clock_elapsed() { ${isLate}; }
                kube() { [ -e "$STATE_DIR/slept" ] && echo true; }; sleep() { echo sleep; : >"$STATE_DIR/slept"; }
                yield_to_volume_job`).out;
        assert.deepEqual(pause("false"), ["suspend", "sleep", "resume"]);
        assert.deepEqual(pause("true"), ["suspend", "fail new-volume: not writable"]);
    });
});

describe("the Job that makes a volume writable", () => {
    const run = (kube: string, sleep = ":", volume = "/") =>
        step("backup/own-volume").with({ JOB_NAME: "volume", DESTINATION: volume }).run(`
            exec 3>&1
            kube() { echo "$*" >&3; ${kube}; }
            sleep() { echo "sleep $1"; ${sleep}; }
            main`);
    const TERMINATED = "exec >/dev/null 2>&1 3>&-; kill $$; command sleep 100";
    const COUNT = "get job volume -o jsonpath={.status.succeeded}";
    const steps = [patch(true), "sleep 60"];

    it("suspends itself, and exits without an error as soon as it is terminated", () => {
        const { status, out } = run(":", TERMINATED);
        assert.deepEqual([status, out], [0, steps]);
    });

    it("outwaits the pod that was using the volume, and leaves the work to its next pod without failing", () => {
        for (const kube of [":", "printf 1", "printf 4"]) {
            const { status, out } = run(kube, ":", "/nowhere");
            assert.deepEqual([status, out], [0, [COUNT, "sleep 8"]], kube);
        }
    });

    it("fails without suspending itself once five pods have not made the volume writable, or if it cannot count them", () => {
        for (const kube of ["printf 5", FORBIDDEN]) {
            const { status, out, said } = run(kube, ":", "/nowhere");
            assert.deepEqual([status, out], [1, [COUNT]]);
            assert.match(said, /the volume is still not writable/);
        }
    });

    it("fails if it is not terminated", () => {
        assert.deepEqual(run(":"), { status: 1, out: steps, said: "" });
    });

    it("logs why it cannot suspend itself, and still waits, because the call may have been applied", () => {
        const { status, out, said } = run(FORBIDDEN);
        assert.deepEqual([status, out], [1, steps]);
        assert.match(said, /cannot suspend Job volume: forbidden/);
    });
});
