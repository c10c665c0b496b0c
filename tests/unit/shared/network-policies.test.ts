// The rules for addresses that belong to no pod. Only the rendered policies are checked; nothing connects to those addresses.
import assert from "node:assert/strict";

import type { EtcdClusterArgs } from "../../../components";
import { registerCluster } from "../../support/unit/component";

async function policy(name: string, args: EtcdClusterArgs): Promise<string | undefined> {
    const [, registered] = await registerCluster(args);
    const found = registered.find((each) => each.type.endsWith(":NetworkPolicy") && each.name === name);
    return found && JSON.stringify(found.inputs.spec);
}

describe("the NetworkPolicies", () => {
    it("admit clients by address beside those of the namespaces", async () => {
        const rules = await policy("etcd", { clientNamespaces: ["apps"], clientCidrs: ["192.0.2.0/24"] });
        assert.match(rules!, /"apps"\}\}\},\{"ipBlock":\{"cidr":"192.0.2.0\/24"\}\}\],"ports":\[\{"port":2379,/);
    });

    it("let only backup pods with a workload identity reach the credential agent of their cloud", async () => {
        const agent = (store: object, egress: "open" | "restricted" = "restricted") =>
            policy("etcd-backup-identity", { egress, backup: { schedule: "@daily", ...store } });
        const s3 = { bucket: "backups", region: "eu-west-1" };
        const onEks = (await agent({ s3 }))!;
        assert.match(onEks, /169\.254\.170\.23\/32.*"app":"etcd-backup"/);
        assert.doesNotMatch(onEks, /169\.254\.169/);
        assert.match((await agent({ gcs: { bucket: "backups" } }))!, /169\.254\.169\.254\/32.*169\.254\.169\.252\/32/);
        assert.equal(await agent({ s3: { ...s3, secret: "keys" } }), undefined);
        assert.equal(await agent({ s3 }, "open"), undefined);
    });
});
