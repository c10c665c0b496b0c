// The program's direct API requests: whether the namespace exists, and why the rollout has no pod.
import assert from "assert";

import * as pulumi from "@pulumi/pulumi";

import { apiServerOf, tryRequest } from "../../../stacks/api-server";
import { refuseMissingNamespace } from "../../../stacks/namespace";
import { hasNoPod, refusalOf } from "../../../stacks/refused-rollout";
import { ADMISSION } from "../../support/admission-texts";
import { mockEngine } from "../../support/unit/mocks";

describe("a namespace that does not exist", () => {
    /** Runs the hook. `missing` lists the API server's answers in order; returns how many were not used. */
    const attempt = async (namespace: unknown, preview: boolean, ...missing: boolean[]) => {
        mockEngine({}, preview);
        const hook = refuseMissingNamespace({}, async () => missing.shift()!);
        await hook.callback({ newInputs: { namespace } } as unknown as pulumi.ResourceHookArgs);
        return missing.length;
    };

    it("fails pulumi up before anything is created and prints the fix; a preview only warns", async () => {
        await assert.rejects(
            attempt("apps", false, ...Array<boolean>(9).fill(true)),
            /^Error: refused, nothing was created: namespace apps does not exist\. To create it:\n {2}kubectl create namespace apps$/,
        );
        assert.equal(await attempt("apps", true, true), 0);
    });

    it("may be created by the same program, earlier, concurrently or with a name that the preview does not know", async () => {
        assert.equal(await attempt("apps", false, false), 0);
        assert.equal(await attempt("apps", false, true, false), 0);
        assert.equal(await attempt(pulumi.unknown, true, true), 1);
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

    it("is classified by the latest event", () => {
        const [denied, quota] = ["pods is forbidden: no", "pods is forbidden: exceeded quota: q"];
        const events = [event("FailedCreate", denied!, 5), event("FailedCreate", quota!, 1), event("Other", quota!, 9)];
        assert.equal(refusalOf(events), denied);
        assert.equal(refusalOf([event("FailedCreate", denied!, 1), event("FailedCreate", quota!, 5)]), undefined);
        assert.equal(refusalOf([]), undefined);
    });

    it("is a Job that never had a pod and has not finished", () => {
        assert.ok(hasNoPod({ status: { startTime: new Date() } }));
        for (const status of [{ active: 1 }, { failed: 1 }, { succeeded: 1 }]) {
            assert.ok(!hasNoPod({ status }));
        }
        assert.ok(!hasNoPod({ status: { conditions: [{ type: "Failed", status: "True" }] } }));
    });
});

describe("a request to the API server", () => {
    it("resolves to undefined if it fails", async () => {
        assert.equal(await tryRequest(apiServerOf({ kubeconfig: "/nowhere" })), undefined);
        assert.equal(await tryRequest(apiServerOf({ kubeconfig: "{}", context: "nobody" })), undefined);
        assert.equal(await tryRequest(Promise.resolve(1)), 1);
    });
});
