// Which cause is named where Kubernetes has said several things of a pod, some of them of a time that is over.
import assert from "assert";

import { Shell } from "../support/shell/functions";

describe("the one cause that is named of a pod", () => {
    /** `state`: whether it is Ready, and whether its container runs. The cluster is not formed yet, and all names exist. */
    const named = (state: string, event: string, { objects = "", report = "empty", code = "" } = {}) =>
        new Shell(["rollout/rollout"])
            .has("state/pods", `0 u0 new ${state}`)
            .has("state/events", event)
            .has("state/objects", objects)
            .marker(`member-0 ${report}`)
            .run(`REVISION=new; cluster_state_read; timeout() { :; }\n${code}\ncause_of_pod 0`)
            .out.join("\n");
    const probe = (text: string, kind = "Readiness") => `5 Pod set-0 u0 Unhealthy "${kind} probe failed: ${text}"`;

    it("is none while it is being stopped", () => {
        assert.equal(named("Going yes", probe("REFUSED: not ours")), "");
    });

    it("is an image that does not come, before what its probe says", () => {
        const objects = 'waiting set-0 sidecar ErrImagePull "not found"';
        assert.equal(
            named("False yes", probe("joining"), { objects }),
            "0 image final the image of container sidecar cannot be pulled: not found",
        );
    });

    it("is not what was said of a claim that has its volume by now", () => {
        const event = '5 PersistentVolumeClaim datadir-set-0 c ProvisioningFailed "no room"';
        const objects = 'PodScheduled set-0 "Insufficient cpu"\nclaim datadir-set-0 Bound "fast"';
        assert.equal(named("False no", event, { objects }), "0 scheduling wait it has no node: Insufficient cpu");
    });

    it("is what the startup probe says, as long as the readiness probe has said nothing", () => {
        assert.equal(named("False yes", probe("joining", "Startup")), "0 member wait joining");
    });

    it("is a volume that is refused, and nothing beside it", () => {
        assert.equal(named("False yes", probe("REFUSED: not ours")), "0 foreign final REFUSED: not ours");
        assert.equal(
            named("False yes", probe("joining"), { report: "foreign abc" }),
            "0 foreign final REFUSED: its volume holds data of another cluster (identity abc); nothing was changed. kubectl describe pod set-0 shows what it says about that",
        );
    });

    it("is a domain that does not exist, before what the member waits for because of that", () => {
        assert.match(
            named("False yes", probe("joining"), { code: "timeout() { echo NXDOMAIN; }" }),
            /^0 domain final no name in the domain "cluster\.local" exists/,
        );
    });
});

describe("a cause that only a person can mend", () => {
    const ends = (cause: string, replicas: number) => {
        const shell = new Shell(["rollout/rollout"]).has("state/causes", cause).has("state/pods", "0 u0 old True yes");
        const { status } = shell.run(
            `VERDICT=$STATE_DIR/verdict TERMINAL_SECONDS=0 REVISION=new STS_REPLICAS=${replicas}; abort_if_terminal`,
        );
        return [status, shell.file("state/verdict")];
    };

    it("ends the rollout, which names the pod and says how far it has come", () => {
        assert.deepEqual(ends("1 storage final no class", 2), [
            1,
            "gave up: pod set-1: no class. No further member was restarted: 1 of 2 still run the revision before, and serve as they did. Fix the cause, and run pulumi up again.",
        ]);
    });

    it("ends it without a word of pods when it has not seen any yet", () => {
        assert.deepEqual(ends("- issuer final no issuer", 0), [
            1,
            "gave up: no issuer. Fix the cause, and run pulumi up again.",
        ]);
    });
});
