import assert from "node:assert/strict";

import { checkRecoveredLogins } from "../../../cli/recovery/logins";
import { cluster, member, view } from "../../support/unit/cli-view";

/** Returns the finding's ID, or what the command has recorded. Without `authRevision`, etcd does not answer. */
async function check(state: object, authRevision?: number): Promise<unknown> {
    let recorded: unknown;
    const etcdctl = async () => JSON.stringify({ authRevision: authRevision ?? assert.fail() });
    const patchState = async (data: object) => void (recorded = data);
    const recovered = view([member(0)], {
        cluster: Object.assign(Object.create(cluster), { etcdctl, patchState }),
        state: { recovered: "0 nonce", ...state },
    });
    const finding = await checkRecoveredLogins(recovered, recovered.members[0]!);
    return finding ? finding.id : recorded;
}

describe("the logins after a recovery", () => {
    it("are up to date only if the data has the auth revision of the last rollout", async () => {
        const state = { logins: "hash app", "logins-revision": "7" };
        assert.deepEqual(await check(state, 7), { "logins-recovered": "0 nonce" });
        assert.deepEqual([await check(state, 6), await check(state)], ["logins-outdated", "logins-outdated"]);
    });

    it("are outdated if the last client's removal is missing, or a stack with clients has no record", async () => {
        assert.equal(await check({ logins: "", "logins-revision": "7" }, 6), "logins-outdated");
        assert.equal(await check({ logins: "hash app" }, 7), "logins-outdated");
        assert.equal(await check({}, 7), undefined);
    });
});
