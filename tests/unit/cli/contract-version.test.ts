// Which objects decide whether the command works with a cluster.
import assert from "node:assert/strict";

import { Cluster } from "../../../cli/cluster/cluster";
import type { Kubectl } from "../../../cli/cluster/kubectl";
import { readObjects } from "../../../cli/cluster/view";
import { CONTRACT, CONTRACT_VERSION } from "../../../components/etcd-cluster/contract/version";

const pod = (name: string, version?: number) => ({
    kind: "Pod",
    metadata: { name, annotations: { [CONTRACT]: version?.toString() } },
});

function read(...items: object[]) {
    const run = async () => ({ status: 0, stdout: JSON.stringify({ items }), stderr: "" });
    return readObjects(new Cluster("db", "infra", { run } as unknown as Kubectl));
}

describe("the contract version", () => {
    const own = pod("db-0", CONTRACT_VERSION);
    const defragmentation = { kind: "Job", metadata: { name: "db-defrag-1", labels: { app: "etcd-defrag" } } };

    it("refuses an older member, template or disrupting Job", async () => {
        await assert.rejects(read(own, pod("db-1")), /older version .* created Pod db-1\. .*pulumi up/);
        await assert.rejects(read(own, { kind: "StatefulSet", metadata: { name: "db" } }), /StatefulSet db\./);
        await assert.rejects(read(own, defragmentation), /Job db-defrag-1\./);
    });

    it("does not advise pulumi up for a newer member, because that would be a downgrade", async () => {
        await assert.rejects(read(pod("db-0"), pod("db-1", CONTRACT_VERSION + 1)), /newer version(?!.*pulumi up)/);
    });

    it("ignores finished Jobs and pods that hold no member, which no update would replace", async () => {
        const finished = { ...defragmentation, status: { conditions: [{ type: "Complete", status: "True" }] } };
        assert.equal((await read(own, finished, pod("db-backup-1"))).objects.length, 3);
    });
});
