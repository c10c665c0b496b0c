// How the component reads the API server's answers: which refusals are final, and which Jobs have no pod.
import assert from "node:assert/strict";

import { apiServerOf, tryRequest } from "../../../components/etcd-cluster/update/api/api-server";
import { hasNoPod } from "../../../components/etcd-cluster/new-pod/admission";
import { refusalOf } from "../../../components/etcd-cluster/update/preflight/refused-job";
import { ADMISSION } from "../../support/admission-texts";

describe("a Job whose pod is refused", () => {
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
        assert.ok(hasNoPod({ status: { conditions: [{ type: "Suspended", status: "False" }] } }));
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
