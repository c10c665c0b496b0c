import assert from "node:assert/strict";

import type { ApiServer } from "../../../components/etcd-cluster/preflight/api-server";
import { refuseWhileOldMembersRemain } from "../../../components/etcd-cluster/preflight/old-members";

function removeJoin(data: Record<string, string>) {
    const api = { core: { readNamespacedConfigMap: async () => ({ data }) } };
    return refuseWhileOldMembersRemain(api as unknown as ApiServer, "state", "default");
}

describe("removing joinExisting", () => {
    for (const [when, data] of Object.entries({
        "as soon as the first member may have started": { "old-members": "1" },
        "while old members remain": { formed: "c1", "old-members": "1" },
        "until the members have counted the old ones": { formed: "c1" },
    })) {
        it(`is refused ${when}`, () => assert.rejects(removeJoin(data), /joinExisting cannot be removed/));
    }

    it("is allowed before any member has joined, and after the last old one has left", async () => {
        await assert.doesNotReject(removeJoin({}));
        await assert.doesNotReject(removeJoin({ formed: "c1", "old-members": "0" }));
    });
});
