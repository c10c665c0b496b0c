// What the container that settles a restore's logins gets from the stack.
import type { V1JobSpec } from "@kubernetes/client-node";
import assert from "node:assert/strict";

import type { EtcdClusterArgs } from "../../../components";
import { registerCluster } from "../../support/unit/component";

async function bcryptCost(args: EtcdClusterArgs): Promise<string | undefined> {
    const [, registered] = await registerCluster({ recoverSnapshot: "snapshot.db", ...args });
    const job = registered.find(({ name, type }) => name === "etcd-restore" && type.endsWith(":Job"))!;
    const { containers } = (job.inputs.spec as unknown as V1JobSpec).template.spec!;
    const { env } = containers.find(({ name }) => name === "place")!;
    return env!.find(({ name }) => name === "ETCD_BCRYPT_COST")?.value;
}

describe("the logins of a restore", () => {
    it("are hashed at the members' bcrypt cost", async () => {
        assert.equal(await bcryptCost({ etcdFlags: { "bcrypt-cost": "6" } }), "6");
        assert.equal(await bcryptCost({}), undefined);
    });
});
