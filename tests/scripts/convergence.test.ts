// Surplus members that do not leave on their own are removed by the leader or, failing that, by another member.
import assert from "node:assert/strict";

import { Cluster, Member } from "../support/shell/cluster";
import { sleep } from "../support/shell/wait";

const names = (members: Member[]) => members.map((member) => member.name).sort();

/** Scales down without terminating any pod. */
async function shrink(cluster: Cluster, replicas: number): Promise<void> {
    await cluster.setReplicas(replicas);
    await cluster.controllerHasSeen();
}

describe("convergence", () => {
    it("removes surplus members that vanished or are down, and keeps a desired member that vanished", async () => {
        await Cluster.with({ replicas: 5, initialClusterSize: 5 }, async (cluster) => {
            await cluster.createPods();
            await cluster.allReady();
            await cluster.settledAt(5);
            await cluster.pod(4).vanish();
            await cluster.pod(2).vanish();
            await shrink(cluster, 4);
            const left = async () => names(await cluster.memberList(cluster.pod(0)));
            await cluster.waitFor("the vanished member to be removed", async () => (await left()).length === 4);
            await cluster.pod(2).create();
            await cluster.allReady(0, 1, 2, 3);
            await cluster.pod(3).kill9();
            await shrink(cluster, 3);
            await cluster.waitFor("the stopped member to be removed", async () => (await left()).length === 3);
            await cluster.pod(2).vanish();
            // Longer than either removal above takes.
            await sleep(25_000);
            assert.deepEqual(
                await left(),
                [0, 1, 2].map((ordinal) => cluster.pod(ordinal).name),
            );
        });
    });

    it("removes a surplus member that keeps serving, even when the leader cannot reach the API server", async () => {
        await Cluster.with({ replicas: 3 }, async (cluster) => {
            await cluster.createPods();
            await cluster.allReady();
            await cluster.settledAt(3);
            const leader = await cluster.leader();
            await leader.api.set("refused");
            await shrink(cluster, 2);
            await cluster.settledAt(2);
            await leader.api.set("up");
            // The pod keeps its data and waits until it is stopped or desired again.
            await cluster.saysUnready(cluster.pod(2), /not joining/);
            await cluster.allReady(0, 1);
        });
    });
});
