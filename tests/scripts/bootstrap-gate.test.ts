// No pod bootstraps a cluster unless every disk is known to be empty, and each waiting pod reports why.
import assert from "node:assert/strict";
import * as fs from "fs";
import { rootCertificates } from "tls";

import { Cluster } from "../support/shell/cluster";
import { FakePod } from "../support/shell/pod";
import { etcdRuns } from "../support/shell/points";
import { sleep } from "../support/shell/wait";

/** Long enough for several rounds of the start script. */
const A_FEW_ROUNDS = 3000;

/** Asserts that the pod is waiting: etcd is not running, liveness passes, and the container has not restarted. */
async function waits(pod: FakePod): Promise<void> {
    assert.equal(etcdRuns(pod), false, `etcd runs in ${pod.name}`);
    assert.equal((await pod.live()).code, 0);
    assert.equal(pod.restarts, 0);
}

/** Fills the pod's volume with data from another cluster. */
async function bringForeignData(to: FakePod): Promise<void> {
    await Cluster.with({ replicas: 1 }, async (other) => {
        await other.createPods();
        await other.allReady();
        await other.pod(0).vanish();
        fs.cpSync(other.pod(0).path("data"), to.path("data"), { recursive: true });
    });
}

describe("the bootstrap gate", () => {
    it("waits for a pod that has not reported", async () => {
        await Cluster.with({ replicas: 3 }, async (cluster) => {
            await cluster.createPods(0, 1);
            await cluster.saysUnready(cluster.pod(0), /ordinal 2 has not reported/);
            await cluster.saysUnready(cluster.pod(1), /ordinal 2 has not reported/);
            await sleep(A_FEW_ROUNDS);
            await waits(cluster.pod(0));
            await waits(cluster.pod(1));
            await cluster.createPods(2);
            await cluster.allReady();
            await cluster.settledAt(3);
        });
    });

    it("refuses another cluster's data, identifies it, and does not bootstrap", async () => {
        await Cluster.with({ replicas: 3 }, async (cluster) => {
            await bringForeignData(cluster.pod(2));
            const before = fs.readdirSync(cluster.pod(2).path("data"), { recursive: true }).sort();
            const stranger = cluster.pod(2).file("data/identity").slice(0, 12);
            await cluster.createPods();
            const refusal = await cluster.saysUnready(cluster.pod(2), /REFUSED.*data of another cluster/);
            assert.match(refusal.output, /etcd-cluster doctor/);
            await cluster.saysUnready(cluster.pod(0), /ordinal 2 holds data of another cluster/);
            assert.equal((await cluster.readClusterState())["member-2"], `foreign ${stranger} first 0`);
            await cluster.saysUnready(cluster.pod(1), /ordinal 2 holds data of another cluster/);
            await sleep(A_FEW_ROUNDS);
            for (const pod of cluster.pods) {
                await waits(pod);
            }
            assert.deepEqual(fs.readdirSync(cluster.pod(2).path("data"), { recursive: true }).sort(), before);
            // The fix that the message suggests: an empty volume.
            await cluster.pod(2).term();
            cluster.pod(2).wipeData();
            await cluster.pod(2).create();
            await cluster.allReady();
        });
    });

    it("does not bootstrap a second cluster when a minority of the disks was retained", async () => {
        await Cluster.with({ replicas: 3 }, async (cluster) => {
            await cluster.createPods();
            await cluster.allReady();
            await Promise.all(cluster.pods.map((pod) => pod.vanish()));
            cluster.pod(1).wipeData();
            cluster.pod(2).wipeData();
            await cluster.recreateClusterState();
            await cluster.createPods();
            await cluster.saysUnready(cluster.pod(0), /no leader/);
            await cluster.saysUnready(cluster.pod(1), /ordinal 0 holds data of this cluster/);
            await cluster.saysUnready(cluster.pod(2), /ordinal 0 holds data of this cluster/);
            await sleep(A_FEW_ROUNDS);
            await waits(cluster.pod(1));
            await waits(cluster.pod(2));
        });
    });

    it("does not bootstrap a second cluster when the disks of later ordinals were retained", async () => {
        await Cluster.with({ replicas: 5, initialClusterSize: 3 }, async (cluster) => {
            await cluster.createPods();
            await cluster.allReady();
            await Promise.all(cluster.pods.map((pod) => pod.vanish()));
            const lost = [0, 1, 2].map((ordinal) => cluster.pod(ordinal));
            lost.forEach((pod) => pod.wipeData());
            await cluster.recreateClusterState();
            await cluster.createPods();
            for (const pod of lost) {
                await cluster.saysUnready(pod, /ordinal 3 holds data of this cluster.*ordinal 4 holds data/);
            }
            await sleep(A_FEW_ROUNDS);
            for (const pod of lost) {
                await waits(pod);
            }
            assert.equal((await cluster.readClusterState()).formed, undefined);
        });
    });

    it("defers to a majority of retained disks even when the empty pod could bootstrap alone", async () => {
        await Cluster.with({ replicas: 3, initialClusterSize: 1 }, async (cluster) => {
            await cluster.createPods();
            await cluster.allReady();
            const before = await cluster.settledAt(3);
            await cluster.etcdctl(cluster.pod(1), ["put", "kept", "yes"]);
            await Promise.all(cluster.pods.map((pod) => pod.vanish()));
            cluster.pod(0).wipeData();
            await cluster.recreateClusterState();
            await cluster.createPods();
            await cluster.allReady();
            const after = await cluster.settledAt(3);
            const idOf = (list: typeof after, ordinal: number) =>
                list.find(({ name }) => name === cluster.pod(ordinal).name)?.id;
            assert.equal(idOf(after, 1), idOf(before, 1));
            assert.notEqual(idOf(after, 0), idOf(before, 0), "pod 0 reused its member ID");
            assert.equal(await cluster.etcdctl(cluster.pod(0), ["get", "kept", "--print-value-only"]), "yes");
        });
    });

    it("resumes from a majority of retained disks after the cluster-state ConfigMap was recreated", async () => {
        await Cluster.with({ replicas: 3 }, async (cluster) => {
            await cluster.createPods();
            await cluster.allReady();
            const id = await cluster.clusterId(cluster.pod(0));
            const lost = cluster.pod(2).file("data/member-id");
            await cluster.etcdctl(cluster.pod(0), ["put", "kept", "yes"]);
            await Promise.all(cluster.pods.map((pod) => pod.vanish()));
            cluster.pod(2).wipeData();
            await cluster.recreateClusterState();
            await cluster.createPods();
            await cluster.allReady();
            const members = await cluster.settledAt(3);
            assert.ok(!members.some((member) => member.id === lost), `member ID ${lost} was reused`);
            assert.equal(await cluster.clusterId(cluster.pod(2)), id);
            assert.equal(await cluster.etcdctl(cluster.pod(2), ["get", "kept", "--print-value-only"]), "yes");
            assert.equal((await cluster.readClusterState()).formed, id);
        });
    });

    it("waits, with a reason, while the cluster-state ConfigMap is unreadable", async () => {
        await Cluster.with({ replicas: 1 }, async (cluster) => {
            const pod = cluster.pod(0);
            const good = { ...pod.spec.serviceAccount };
            const held = async (pattern: RegExp) => {
                await cluster.saysUnready(
                    pod,
                    new RegExp(`cannot read ConfigMap ${cluster.clusterStateName}.*(${pattern.source})`, "is"),
                );
                await waits(pod);
            };
            await pod.api.set("refused");
            await pod.create();
            await held(/refused/);
            await pod.api.set("silent");
            await held(/no answer|timeout/);
            await pod.api.set("up");
            pod.mount({ ...good, token: "nobody" });
            await held(/unauthorized|logged in|credentials/);
            pod.mount({ ...good, "ca.crt": rootCertificates[0]! });
            await held(/certificate/);
            pod.mount(good);
            await cluster.kubectl("delete", "rolebinding", cluster.set);
            await held(/forbidden/);
            await cluster.applyObjects();
            await cluster.kubectl("delete", "configmap", cluster.clusterStateName);
            await held(/not ?found/);
            await cluster.applyObjects();
            await cluster.allReady();
        });
    });
});
