// A volume rollback: the volume is restored from an older copy, so its member has forgotten writes that it
// acknowledged.
import assert from "node:assert/strict";
import * as fs from "fs";

import { Cluster } from "../support/shell/cluster";
import type { FakePod } from "../support/shell/pod";

/** Copies a stopped pod's volume, and returns a function that rolls the volume back to that copy. */
function copyOf(pod: FakePod): () => void {
    const copy = `${pod.path("data")}-copy`;
    fs.cpSync(pod.path("data"), copy, { recursive: true });
    return () => {
        fs.rmSync(pod.path("data"), { recursive: true });
        fs.cpSync(copy, pod.path("data"), { recursive: true });
    };
}

const epochPublished = (cluster: Cluster, pod: FakePod) =>
    cluster.waitFor(`the cluster state to record the epoch of ${pod.name}`, async () => {
        const ordinal = pod.name.replace(/^.*-/, "");
        const { [`epoch-${ordinal}`]: line } = await cluster.readClusterState();
        return line === `${pod.file("data/member-id").trim()} ${pod.file("data/epoch").trim()}`;
    });

/** Leaves all pods stopped, with their volumes rolled back to before a restart. */
async function rollBackAll(cluster: Cluster): Promise<void> {
    await Promise.all(cluster.live().map((pod) => epochPublished(cluster, pod)));
    await Promise.all(cluster.live().map((pod) => pod.delete()));
    const rollBack = cluster.pods.map(copyOf);
    await cluster.createPods();
    await cluster.allReady();
    await Promise.all(cluster.pods.map((pod) => epochPublished(cluster, pod)));
    await Promise.all(cluster.pods.map((pod) => pod.vanish()));
    rollBack.forEach((put) => put());
}

const waitUntilFenced = async (cluster: Cluster) => {
    for (const pod of cluster.pods) {
        await cluster.saysUnready(pod, /HELD: the volume of \S+ was rolled back/);
    }
};

describe("a rolled-back volume", () => {
    it("is replaced while the others have a quorum", async () => {
        await Cluster.with({ replicas: 3 }, async (cluster) => {
            await cluster.createPods();
            await cluster.allReady();
            const before = await cluster.settledAt(3);
            const pod = cluster.pod(2);
            const forgetful = before.find(({ name }) => name === pod.name)!.id;
            await epochPublished(cluster, pod);
            await pod.delete();
            const rollBack = copyOf(pod);
            await pod.create();
            await cluster.allReady();
            await cluster.etcdctl(pod, ["put", "later", "acknowledged"]);
            await epochPublished(cluster, pod);
            await pod.vanish();
            rollBack();
            await pod.create();
            await cluster.waitFor(
                "another member",
                async () => {
                    const ids = (await cluster.memberList(cluster.pod(0))).map(({ id }) => id);
                    return ids.length === 3 && !ids.includes(forgetful);
                },
                180,
            );
            await cluster.settledAt(3);
            await cluster.allReady();
            assert.ok(fs.existsSync(pod.path("data/set-aside")), "the rolled-back data must be quarantined");
            await cluster.sameData();
        });
    });

    it("is fenced while no quorum answers, and is accepted when acceptVolumes changes afterwards", async () => {
        await Cluster.with({ replicas: 3 }, async (cluster) => {
            await cluster.createPods();
            await cluster.allReady();
            await cluster.settledAt(3);
            // The first volume is the oldest, and the second has the lowest ordinal among the newest.
            await epochPublished(cluster, cluster.pod(0));
            await cluster.pod(0).delete();
            await cluster.allReady(1, 2);
            await cluster.etcdctl(cluster.pod(1), ["put", "early", "yes"]);
            await cluster.sameData();
            await rollBackAll(cluster);
            await cluster.acceptVolumes("left from the last time");
            await cluster.createPods();
            await waitUntilFenced(cluster);
            await cluster.acceptVolumes("restored on purpose");
            await cluster.allReady();
            await cluster.settledAt(3);
            assert.match((await cluster.readClusterState()).recovered!, /^1 accepted-/);
            assert.equal(await cluster.etcdctl(cluster.pod(0), ["get", "early", "--print-value-only"]), "yes");
        });
    });

    it("stays fenced when the cluster-state ConfigMap is lost and the pods are recreated", async () => {
        await Cluster.with({ replicas: 3 }, async (cluster) => {
            await cluster.createPods();
            await cluster.allReady();
            await cluster.settledAt(3);
            await rollBackAll(cluster);
            await cluster.createPods();
            await waitUntilFenced(cluster);
            await Promise.all(cluster.pods.map((pod) => pod.vanish()));
            await cluster.recreateClusterState();
            await cluster.createPods();
            await waitUntilFenced(cluster);
            await cluster.acceptVolumes("restored on purpose");
            await cluster.allReady();
            await cluster.settledAt(3);
            await cluster.sameData();
        });
    });

    it("can be the source of a recovery while it is fenced", async () => {
        await Cluster.with({ replicas: 3, env: { VETO_SECONDS: "12" } }, async (cluster) => {
            await cluster.createPods();
            await cluster.allReady();
            const before = await cluster.settledAt(3);
            await rollBackAll(cluster);
            await cluster.createPods();
            await waitUntilFenced(cluster);
            await cluster.ask("1 first");
            await cluster.allReady();
            const after = await cluster.settledAt(3);
            assert.ok(!after.some(({ id }) => before.some((each) => each.id === id)), "all members must be new");
            await cluster.sameData();
        });
    });

    it("starts when the API server is down, because a restart must not depend on it", async () => {
        await Cluster.with({ replicas: 1 }, async (cluster) => {
            await cluster.createPods();
            await cluster.allReady();
            const pod = cluster.pod(0);
            await epochPublished(cluster, pod);
            await pod.delete();
            const rollBack = copyOf(pod);
            await pod.create();
            await cluster.allReady();
            await epochPublished(cluster, pod);
            await pod.vanish();
            rollBack();
            await pod.api.set("silent");
            await pod.create();
            await cluster.allReady();
        });
    });
});
