// The rollout pod's watch container: when it exits, and how it fails a Job whose image cannot be pulled.
import assert from "node:assert/strict";

import { Shell } from "../support/shell/functions";

const UID = "u0";

/** A shell with the pod template's environment. */
const shell = (env: Record<string, string> = {}) =>
    new Shell(["rollout/watch"]).has("state/watch/x").with({ JOB_NAME: "job", JOB_UID: "uid", POD_UID: UID, ...env });

describe("the watch container", () => {
    const isDone = (files: string[], env: Record<string, string> = {}) => {
        const pod = shell(env);
        files.forEach((file) => pod.has(`state/${file}`));
        return pod.succeeds("is_done");
    };

    it("is needed until the rollout runs and either has its certificate or has exited", () => {
        assert.equal(isDone([]), false);
        assert.equal(isDone(["pods"]), true);
        const env = { CERTIFICATES: "tls" };
        assert.equal(isDone(["pods"], env), false);
        assert.equal(isDone(["pods", "certified"], env), true);
        assert.equal(isDone(["pods", "ended"], env), true);
        assert.equal(isDone(["certified"], env), false, "the rollout's image may still be missing");
    });

    /** Runs main with a limit of seven seconds. The rollout starts at second `runsAt`. */
    const runMain = (runsAt: number, env: Record<string, string> = {}) =>
        shell({ LONGEST: "7", ...env }).run(
            `second=0
            clock_read() { NOW=$second; }
            sleep() {
                second=$((second + $1))
                case $second in ${runsAt}) : >"$ROLLOUT_DIR/pods" ;; 9) exit 9 ;; esac
            }
            check_image() { echo "polls at $second"; }
            main; echo "ends at $second"`,
        ).out;

    it("polls every five seconds and exits at its time limit", () => {
        assert.deepEqual(runMain(99), ["polls at 0", "polls at 5", "ends at 7"]);
    });

    it("stops polling once the rollout runs, and stays only for a certificate", () => {
        assert.deepEqual(runMain(2), ["polls at 0", "ends at 2"]);
        assert.deepEqual(runMain(2, { CERTIFICATES: "tls" }), ["polls at 0", "ends at 7"]);
    });

    /** Runs check_image at `second` with these events, and returns its API calls and files. */
    const checkImage = (pod: Shell, second: number, ...events: string[]) => {
        const { out, said } = pod.has("events", events.join("\n")).run(
            `clock_read() { NOW=${second}; }
            observe_events() { cp "$ROLLOUT_DIR/../events" "$STATE_DIR/events"; }
            kube() { echo "kube $1 $2 $3"; echo "kube $*" >&2; }
            event_emit() { echo "emit $1 $2"; }
            TERMINATION_LOG=$STATE_DIR/verdict
            check_image`,
        );
        return { out, said, status: pod.file("state/watch/status"), verdict: pod.file("state/watch/verdict") };
    };
    const failed = (text: string, uid = UID) => `5 Pod set-0 ${uid} Failed "Failed to pull image \\"e\\": ${text}"`;

    it("reports a failed image pull, and fails the Job when the error is terminal", () => {
        const pod = shell();
        const first = checkImage(pod, 1000, failed("not found"));
        assert.deepEqual(first.out, []);
        assert.match(first.status!, /^waiting: the etcd image cannot be pulled: Failed to pull image "e": not found$/);
        assert.deepEqual(checkImage(pod, 1012, failed("not found")).out, ["emit Warning Waiting"]);
        const last = checkImage(pod, 1090, failed("not found"));
        assert.deepEqual(last.out, ["emit Warning Waiting", "emit Warning Failed"]);
        assert.match(last.said, /^kube patch job job --type=merge -p \{"spec":\{"activeDeadlineSeconds":1\}\}$/m);
        assert.match(last.verdict!, /^gave up: the etcd image cannot be pulled: .*run pulumi up again$/);
    });

    it("names the removed logins when it fails the Job", () => {
        const pod = shell().has("state/watch/cluster-state", "logins hash leaked");
        checkImage(pod, 1000, failed("not found"));
        assert.match(
            checkImage(pod, 1090, failed("not found")).verdict!,
            /restarted\. These removed logins are still valid, .*: leaked\. Fix the cause/,
        );
    });

    it("waits for an unreachable registry, and ignores events of another pod", () => {
        const pod = shell();
        checkImage(pod, 1000, failed("connection refused"));
        assert.doesNotMatch(checkImage(pod, 1200, failed("connection refused")).said, /kube patch/);
        const other = shell();
        checkImage(other, 1000, failed("not found", "before"));
        assert.equal(checkImage(other, 1200, failed("not found", "before")).status, undefined);
    });

    it("treats pull policy Never and an invalid image name as terminal", () => {
        for (const [reason, text] of [
            ["ErrImageNeverPull", 'Container image \\"e\\" is not present with pull policy of Never'],
            ["InspectFailed", "couldn't parse image name: invalid reference format"],
        ]) {
            const pod = shell();
            const event = `5 Pod set-0 ${UID} ${reason} "${text}"`;
            checkImage(pod, 1000, event);
            assert.match(checkImage(pod, 1090, event).said, /^kube patch job/m, reason);
        }
    });
});
