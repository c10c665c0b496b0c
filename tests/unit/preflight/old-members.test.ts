import assert from "node:assert/strict";

import { apiServerOf } from "../../../components/etcd-cluster/update/api/api-server";
import { refuseWhileOldMembersRemain } from "../../../components/etcd-cluster/update/preflight/old-members";
import { ApiServerStub, failure } from "../../support/unit/api-server";

describe("removing joinExisting", () => {
    const server = new ApiServerStub();
    before(() => server.start());
    after(() => server.stop());

    async function removeJoin(clusterState: object) {
        server.answer = () => clusterState;
        const api = await apiServerOf({ kubeconfig: server.kubeconfig, context: "stub" });
        await refuseWhileOldMembersRemain(api, "state", "default");
    }

    for (const [when, data] of Object.entries({
        "as soon as the first member may have started": { "old-members": "1" },
        "while old members remain": { formed: "c1", "old-members": "1" },
        "until the members have counted the old ones": { formed: "c1" },
    })) {
        it(`is refused ${when}`, () => assert.rejects(removeJoin({ data }), /joinExisting cannot be removed/));
    }

    it("is refused while the cluster state cannot be read", () =>
        assert.rejects(removeJoin(failure(503, "ServiceUnavailable")), /cannot be read.*preflightChecks/));

    it("is allowed before any member has joined, and after the last old one has left", async () => {
        await assert.doesNotReject(removeJoin(failure(404, "NotFound")));
        await assert.doesNotReject(removeJoin({}));
        await assert.doesNotReject(removeJoin({ data: { formed: "c1", "old-members": "0" } }));
    });
});
