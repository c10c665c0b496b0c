// A restart is never a membership change, whichever member restarts, however it restarts, and whatever its pod can
// reach.
import assert from "node:assert/strict";

import { Writer } from "../support/shell/client";
import { Cluster, Member } from "../support/shell/cluster";

describe("restart", () => {
    let cluster: Cluster;
    let members: Member[];
    let clusterId: string;
    let writer: Writer;

    before(async () => {
        cluster = await Cluster.ready({ replicas: 3 });
        members = await cluster.settledAt(3);
        clusterId = await cluster.clusterId(cluster.pod(0));
        writer = cluster.writer();
    });

    after(async () => {
        await writer.stop();
        await cluster.destroy();
    });

    /** Asserts that the members and the cluster ID are unchanged, and that no pod attempted a membership change. */
    async function unchanged(): Promise<void> {
        await cluster.allReady();
        assert.deepEqual(await cluster.settledAt(3), members);
        for (const pod of cluster.pods) {
            assert.equal(await cluster.clusterId(pod), clusterId);
            assert.doesNotMatch(pod.said, /removing member|left the cluster|added as learner|quarantining/);
        }
    }

    /** The ordinals, with the leader last. */
    async function leaderLast(): Promise<number[]> {
        const leader = (await cluster.leader()).spec.ordinal;
        return [0, 1, 2].sort((a, b) => Number(a === leader) - Number(b === leader));
    }

    it("keeps every member when its pod is deleted", async () => {
        for (const ordinal of await leaderLast()) {
            await cluster.pod(ordinal).delete();
            await cluster.pod(ordinal).create();
            await unchanged();
        }
    });

    it("keeps every member when it is killed while the API server does not answer", async () => {
        await Promise.all(cluster.pods.map((pod) => pod.api.set("silent")));
        for (const ordinal of await leaderLast()) {
            await cluster.pod(ordinal).kill9();
            await cluster.pod(ordinal).start();
            await unchanged();
        }
        await Promise.all(cluster.pods.map((pod) => pod.api.set("up")));
    });

    it("keeps every member when its pod is deleted while the API server is unreachable", async () => {
        await Promise.all(cluster.pods.map((pod) => pod.api.set("refused")));
        for (const ordinal of await leaderLast()) {
            await cluster.pod(ordinal).delete();
            await cluster.pod(ordinal).create();
            await unchanged();
        }
        await Promise.all(cluster.pods.map((pod) => pod.api.set("up")));
    });

    it("transfers leadership before a deleted leader stops", async () => {
        const leader = await cluster.leader();
        const hook = await leader.preStop();
        assert.equal(hook.code, 0);
        assert.match(leader.said, /transferred leadership to/);
        assert.notEqual((await cluster.leader()).name, leader.name);
        await unchanged();
    });

    it("comes back in a new container when only etcd dies", async () => {
        const pod = await cluster.leader();
        const [died, restarts] = [pod.etcd, pod.restarts];
        pod.signalEtcd("SIGKILL");
        await cluster.waitFor("etcd to run again", () => ![undefined, died].includes(pod.etcd));
        await unchanged();
        assert.equal(pod.restarts, restarts + 1);
    });

    it("comes back when all pods are killed at once, without the API server", async () => {
        await Promise.all(cluster.pods.map((pod) => pod.api.set("refused")));
        await Promise.all(cluster.pods.map((pod) => pod.vanish()));
        await cluster.createPods();
        await unchanged();
        await Promise.all(cluster.pods.map((pod) => pod.api.set("up")));
    });

    it("has lost no acknowledged write", async () => {
        await writer.stop();
        assert.ok(writer.acknowledged.size > 100, `only ${writer.acknowledged.size} writes`);
        assert.deepEqual(await writer.lost(cluster.pod(0).clientUrl), []);
        await cluster.sameData();
    });
});
