// What the program asks the API server beside its resources: whether the namespace exists, and why the rollout has no pod.
import assert from "assert";

import * as pulumi from "@pulumi/pulumi";

import { apiServerOf, answered } from "../../../stacks/api-server";
import { refuseMissingNamespace } from "../../../stacks/namespace";
import { hasNoPod, refusalOf } from "../../../stacks/refused-rollout";
import { ADMISSION } from "../../support/admission-texts";
import { mockEngine } from "../../support/unit/mocks";

describe("a namespace that does not exist", () => {
    /** What `pulumi up` or a preview makes of it; `missing`: the API server's answers, one after the other. */
    const tried = async (namespace: unknown, preview: boolean, ...missing: boolean[]) => {
        mockEngine({}, preview);
        const hook = refuseMissingNamespace({}, async () => missing.shift()!);
        await hook.callback({ newInputs: { namespace } } as unknown as pulumi.ResourceHookArgs);
        return missing.length;
    };

    it("ends pulumi up before anything is made, with the command to type; a preview only warns", async () => {
        await assert.rejects(
            tried("apps", false, ...Array<boolean>(9).fill(true)),
            /^Error: refused, nothing of the cluster was made: namespace apps does not exist\. To make it:\n {2}kubectl create namespace apps$/,
        );
        assert.equal(await tried("apps", true, true), 0);
    });

    it("may be made by the same program: before, at that moment, or unknown to the preview", async () => {
        assert.equal(await tried("apps", false, false), 0);
        assert.equal(await tried("apps", false, true, false), 0);
        assert.equal(await tried(pulumi.unknown, true, true), 1);
    });
});

describe("a rollout whose pod is refused", () => {
    const event = (reason: string, message: string, second: number) => ({
        reason,
        message: `Error creating: ${message}`,
        lastTimestamp: new Date(second * 1000),
        involvedObject: {},
        metadata: {},
    });

    for (const [verdict, text] of ADMISSION) {
        it(`${verdict}: ${text.slice(0, 90)}`, () => {
            assert.equal(refusalOf([event("FailedCreate", text, 1)]), verdict === "final" ? text : undefined);
        });
    }

    it("is judged by what Kubernetes said last", () => {
        const [denied, quota] = ["pods is forbidden: no", "pods is forbidden: exceeded quota: q"];
        const events = [event("FailedCreate", denied!, 5), event("FailedCreate", quota!, 1), event("Other", quota!, 9)];
        assert.equal(refusalOf(events), denied);
        assert.equal(refusalOf([event("FailedCreate", denied!, 1), event("FailedCreate", quota!, 5)]), undefined);
        assert.equal(refusalOf([]), undefined);
    });

    it("is one that never had a pod, and has not ended", () => {
        assert.ok(hasNoPod({ status: { startTime: new Date() } }));
        for (const status of [{ active: 1 }, { failed: 1 }, { succeeded: 1 }]) {
            assert.ok(!hasNoPod({ status }));
        }
        assert.ok(!hasNoPod({ status: { conditions: [{ type: "Failed", status: "True" }] } }));
    });
});

describe("a question to the API server", () => {
    it("that gets no answer stops nobody", async () => {
        assert.equal(await answered(apiServerOf({ kubeconfig: "/nowhere" })), undefined);
        assert.equal(await answered(apiServerOf({ kubeconfig: "{}", context: "nobody" })), undefined);
        assert.equal(await answered(Promise.resolve(1)), 1);
    });
});
