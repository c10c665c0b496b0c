// Which cause a Job reports when Kubernetes has several messages about a pod, some of them stale.
import assert from "node:assert/strict";

import { Shell } from "../support/shell/functions";

describe("the cause reported for a pod", () => {
    /** `state`: the pod's STATE and RUNS fields. The cluster has not bootstrapped yet, and every DNS name resolves. */
    const causeOf = (state: string, event: string, { objects = "", report = "empty", code = "" } = {}) =>
        new Shell(["rollout/rollout"])
            .has("state/pods", `0 u0 new ${state}`)
            .has("state/events", event)
            .has("state/objects", objects)
            .clusterState(`member-0 ${report}`)
            .run(`REVISION=new; cluster_state_read; timeout() { :; }\n${code}\ncause_of_pod 0`)
            .out.join("\n");
    const probe = (text: string, kind = "Readiness") => `5 Pod set-0 u0 Unhealthy "${kind} probe failed: ${text}"`;

    it("is empty while the pod is terminating", () => {
        assert.equal(causeOf("Going yes", probe("not ours\\nreason-code: refused-other-cluster")), "");
    });

    it("is a failed image pull rather than the probe output", () => {
        const objects = 'waiting set-0 sidecar ErrImagePull "not found"';
        assert.equal(
            causeOf("False yes", probe("joining"), { objects }),
            "0 image final the image of container sidecar cannot be pulled: not found",
        );
    });

    it("ignores an old provisioning error once the PVC is bound", () => {
        const event = '5 PersistentVolumeClaim datadir-set-0 c ProvisioningFailed "no room"';
        const objects = 'PodScheduled set-0 "Insufficient cpu"\nclaim datadir-set-0 Bound "fast"';
        assert.equal(
            causeOf("False no", event, { objects }),
            "0 scheduling wait cannot be scheduled: Insufficient cpu",
        );
    });

    it("is the startup probe's output until the readiness probe has failed", () => {
        assert.equal(causeOf("False yes", probe("joining", "Startup")), "0 member wait joining");
    });

    it("is only the refusal when the pod refuses its volume", () => {
        assert.match(
            causeOf("False yes", probe("not ours\\nreason-code: refused-other-cluster")),
            /^0 foreign final REFUSED: .*next step$/,
        );
        assert.match(
            causeOf("False yes", probe("joining"), { report: "foreign abc" }),
            /^0 foreign final .*destroyed stack.*next step\.$/,
        );
    });

    it("goes by the reason code, and never by the sentence", () => {
        const coded = (text: string, code: string) =>
            causeOf("False yes", probe(`${text}\\nreason-code: ${code}\\n`), { code: "etcd_http_get() { return 1; }" });
        assert.equal(coded("not ours", "refused-clone"), "0 foreign final not ours");
        assert.equal(coded("REFUSED: nothing", "starting"), "0 member wait REFUSED: nothing");
        assert.equal(coded("alone", "wait-quorum"), "0 empty wait alone");
        assert.equal(coded("too big", "crash-memory"), "0 crash final too big");
        assert.equal(
            causeOf("False yes", probe("WAITING to join: no voter")),
            "0 member wait WAITING to join: no voter",
        );
    });

    it("is a wrong cluster domain rather than the wait that it causes", () => {
        assert.match(
            causeOf("False yes", probe("joining"), { code: "timeout() { echo NXDOMAIN; }" }),
            /^0 domain final the domain cluster\.local does not resolve/,
        );
    });
});

describe("a cluster in which no pod has data", () => {
    const lastCause = (...clusterState: string[]) =>
        new Shell(["rollout/rollout"])
            .has("state/pods", "0 u0 new False yes")
            .clusterState("size-at-formation 3", "formed id", ...clusterState)
            .run(
                `clock_elapsed() { :; }; observe_events() { :; }; observe_conditions() { :; }
                cause_of_pod() { echo "$1 empty wait WAITING to join: no voter answers"; }
                cluster_state_read; cause_refresh; tail -n 1 "$STATE_DIR/causes"`,
            )
            .out.join();

    it("is reported as down, unless a restore is requested", () => {
        assert.match(lastCause(), /^- data final the cluster is down: no pod has data/);
        assert.match(lastCause("recover-from 0 nonce b.db"), /^2 empty wait /);
    });
});

describe("a terminal cause", () => {
    const abort = (cause: string, replicas: number) => {
        const shell = new Shell(["rollout/rollout"]).has("state/causes", cause).has("state/pods", "0 u0 old True yes");
        const { status } = shell.run(
            `TERMINATION_LOG=$STATE_DIR/verdict TERMINAL_SECONDS=0 REVISION=new STS_REPLICAS=${replicas}; abort_if_terminal`,
        );
        return [status, shell.file("state/verdict")];
    };

    it("fails the rollout with the pod's name and the progress so far", () => {
        assert.deepEqual(abort("1 storage final no class", 2), [
            1,
            "gave up: pod set-1: no class. No further member was restarted: 1 of 2 still run the previous revision. Fix the cause and run pulumi up again.",
        ]);
    });

    it("fails the rollout without a summary when no pod was read yet", () => {
        assert.deepEqual(abort("- issuer final no issuer", 0), [
            1,
            "gave up: no issuer. Fix the cause and run pulumi up again.",
        ]);
    });
});
