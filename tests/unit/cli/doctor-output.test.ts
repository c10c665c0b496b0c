// What `etcd-cluster doctor` prints about an unfinished migration.
import assert from "node:assert/strict";
import { mock } from "node:test";

import { findUnfinishedMigration } from "../../../cli/diagnosis/old-members";
import { doctor } from "../../../cli/features/doctor/command";
import type { OutputOptions } from "../../../cli/terminal/output";
import { COPY_NAME, RECOVER_FROM } from "../../../components/etcd-cluster/for-cli";
import { cluster, member, view } from "../../support/unit/cli-view";

/** The doctor's output for a cluster that has restored this snapshot file. */
async function outputAfterRestore(file: string, options: OutputOptions): Promise<string> {
    const request = `0 nonce ${file}`;
    const { clusterState, recoveryRequest } = cluster.names;
    const objects = [
        { kind: "ConfigMap", metadata: { name: clusterState }, data: { recovered: request } },
        { kind: "ConfigMap", metadata: { name: recoveryRequest, annotations: { [RECOVER_FROM]: request } } },
    ];
    mock.method(cluster, "list", async (kinds: string) => (kinds.includes("configmaps") ? objects : []));
    const write = mock.method(process.stdout, "write", () => true);
    try {
        await doctor(cluster, options);
        return write.mock.calls.map((call) => call.arguments[0]).join("");
    } finally {
        mock.restoreAll();
    }
}

describe("the doctor's report of an unfinished migration", () => {
    it("names a copy in the text and in JSON, and takes no other restore for one", async () => {
        const inJson = async (file: string) =>
            JSON.parse(await outputAfterRestore(file, { output: "json" })).unfinishedMigration;
        assert.match(await outputAfterRestore(COPY_NAME, {}), /A copy of etcd-cluster migrate from is unfinished/);
        assert.equal(await inJson(COPY_NAME), "copy");
        assert.equal(await inJson("snapshot.db"), undefined);
    });

    it("names a join while an old member remains", () => {
        const old = { id: "f0", name: "old-0", isLearner: false, url: "http://old-0:2379", hasQuorum: true };
        assert.equal(findUnfinishedMigration(view([member(0)], { oldMembers: [old] })), "join");
        assert.equal(findUnfinishedMigration(view([member(0)], { oldMembers: [] })), undefined);
    });
});
