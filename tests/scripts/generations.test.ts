// Two recovery generations of one cluster: members that were believed dead return after a recovery, or the
// cluster-state ConfigMap wrongly records a recovery.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { signal } from "../../tools/support/signal";
import { Cluster } from "../support/shell/cluster";
import { environment } from "../support/shell/environment";
import type { FakePod } from "../support/shell/pod";

const ENV = { VETO_SECONDS: "12" };

const signalAll = (pod: FakePod, name: NodeJS.Signals) => pod.processes().forEach(({ pid }) => signal(pid, name));

const value = (cluster: Cluster, pod: FakePod, key: string) => cluster.etcdctl(pod, ["get", key, "--print-value-only"]);

/** Loses two of three members, and requests a recovery from the third. */
async function requestRecovery(cluster: Cluster): Promise<FakePod> {
    await cluster.createPods();
    await cluster.allReady();
    await cluster.settledAt(3);
    const survivor = cluster.pod(2);
    await Promise.all([0, 1].map((ordinal) => cluster.pod(ordinal).vanish()));
    await cluster.saysUnready(survivor, /no leader/);
    await cluster.ask("2 abc");
    return survivor;
}

/** Pauses two of three members, recovers the third from a snapshot, and writes to it. */
async function restoreWhileMajorityPaused(cluster: Cluster): Promise<[FakePod, FakePod, FakePod]> {
    await cluster.createPods();
    await cluster.allReady();
    await cluster.settledAt(3);
    const [first, second, survivor] = [cluster.pod(0), cluster.pod(1), cluster.pod(2)];
    const file = path.join(environment().root, `${cluster.namespace}.db`);
    await cluster.etcdctl(survivor, ["put", "old", "yes"]);
    await cluster.etcdctl(survivor, ["snapshot", "save", file]);
    [first, second].forEach((pod) => signalAll(pod, "SIGSTOP"));
    await cluster.saysUnready(survivor, /no leader/);
    await survivor.exec(["/toolbox/sh", "-c", "cat >/var/run/etcd/snapshot.db"], 30, file);
    await cluster.ask("2 abc snapshot.db");
    await cluster.allReady(2);
    await cluster.etcdctl(survivor, ["put", "new", "acknowledged"]);
    return [first, second, survivor];
}

/** Also loses the survivor, just after its etcd has started as a single-member cluster. */
async function loseSurvivorDuringRecovery(cluster: Cluster): Promise<FakePod> {
    const survivor = await requestRecovery(cluster);
    await cluster.waitFor("etcd to start alone", () => survivor.file("data/forced") !== "");
    await survivor.vanish();
    return survivor;
}

describe("two recovery generations", () => {
    it("converge when a snapshot was restored while the majority was only paused", async () => {
        await Cluster.with({ replicas: 3, env: ENV }, async (cluster) => {
            const [first, second, survivor] = await restoreWhileMajorityPaused(cluster);
            [first, second].forEach((pod) => signalAll(pod, "SIGCONT"));
            // Ask the survivor: the others already list three members, from the previous generation.
            await cluster.waitFor(
                "the others to join",
                async () => {
                    const members = await cluster.memberList(survivor);
                    return members.length === 3 && members.every(({ started, learner }) => started && !learner);
                },
                180,
            );
            await cluster.allReady();
            const clusters = await Promise.all(cluster.pods.map((pod) => cluster.clusterId(pod)));
            assert.equal(new Set(clusters).size, 1);
            assert.equal((await cluster.readClusterState()).formed, clusters[2]);
            for (const pod of cluster.pods) {
                assert.equal(await value(cluster, pod, "new"), "acknowledged");
            }
            for (const pod of [first, second]) {
                assert.ok(
                    fs.existsSync(pod.path("data/set-aside")),
                    "the previous generation's data must be quarantined",
                );
            }
            await cluster.sameData();
        });
    });

    it("converge when only a follower of the paused majority can reach the API server", async () => {
        await Cluster.with({ replicas: 3, env: ENV }, async (cluster) => {
            const [first, second, survivor] = await restoreWhileMajorityPaused(cluster);
            const paused = [first, second];
            await Promise.all(paused.map((pod) => pod.api.set("refused")));
            paused.forEach((pod) => signalAll(pod, "SIGCONT"));
            // The two old members have a quorum, so they accept writes.
            await cluster.etcdctl(first, ["put", "old", "again"]);
            const leader = await cluster.leader();
            const follower = paused.find((pod) => pod !== leader)!;
            await follower.api.set("up");
            await cluster.saysUnready(leader, /no leader/);
            assert.match(follower.said, /names a different recovery generation than the local data/);
            await leader.api.set("up");
            await cluster.waitFor("the others to join", async () => (await cluster.memberList(survivor)).length === 3);
            await cluster.allReady();
            await cluster.sameData();
        });
    });

    it("do not result from an edited cluster-state key: the leader corrects it and no data is touched", async () => {
        await Cluster.with({ replicas: 3 }, async (cluster) => {
            await cluster.createPods();
            await cluster.allReady();
            const before = await cluster.settledAt(3);
            await cluster.etcdctl(cluster.pod(0), ["put", "precious", "yes"]);
            const edit = () =>
                cluster.kubectl(
                    ...["patch", "configmap", cluster.clusterStateName, "--type=merge"],
                    ...["-p", '{"data":{"recovered":"9 whatever"}}'],
                );
            const corrected = () =>
                cluster.waitFor(
                    "the key to be corrected",
                    async () => !("recovered" in (await cluster.readClusterState())),
                );
            // Edit while the cluster is running with one member down.
            await cluster.pod(2).vanish();
            await edit();
            await corrected();
            assert.equal(await value(cluster, cluster.pod(0), "precious"), "yes");
            await cluster.createPods(2);
            await cluster.allReady();
            // Edit while all members are down.
            await Promise.all(cluster.pods.map((pod) => pod.vanish()));
            await edit();
            await cluster.createPods();
            await cluster.allReady();
            await corrected();
            assert.deepEqual(await cluster.settledAt(3), before, "the same members");
            for (const pod of cluster.pods) {
                assert.equal(await value(cluster, pod, "precious"), "yes");
                assert.equal(fs.existsSync(pod.path("data/set-aside")), false);
            }
        });
    });

    it("cannot be requested through the cluster-state ConfigMap, which pods can write", async () => {
        await Cluster.with({ replicas: 1 }, async (cluster) => {
            await cluster.createPods();
            await cluster.allReady();
            const keys = ["recover-from", "accept-volumes", "etcd-minor", "statefulset"];
            const data = Object.fromEntries([...keys, "own"].map((key) => [key, "0 x"]));
            const patch = ["--type=merge", "-p", JSON.stringify({ data })];
            await cluster.kubectl("patch", "configmap", cluster.clusterStateName, ...patch);
            const libraries = ["env", "text", "kube", "cluster-state"]
                .map((name) => `. /scripts/lib/${name}.sh`)
                .join("; ");
            const script = `${libraries}; cluster_state_read_with_statefulset || true; cat "$STATE_DIR/cluster-state.$$"`;
            const { output } = await cluster.pod(0).exec(["/toolbox/sh", "-c", script], 30);
            const said = output.split("\n").filter((line) => line.includes('"0 x"'));
            assert.deepEqual(said, ['own "0 x"'], output);
        });
    });

    it("never both accept writes: once a recovery has begun, the others are fenced until they can join it", async () => {
        await Cluster.with({ replicas: 3, env: ENV }, async (cluster) => {
            const survivor = await loseSurvivorDuringRecovery(cluster);
            assert.equal((await cluster.readClusterState())["recovery-begun"], "2 abc");
            await cluster.createPods(0, 1);
            for (const ordinal of [0, 1]) {
                await cluster.saysUnready(
                    cluster.pod(ordinal),
                    /HELD: .* recovered from another member's disk \(2 abc/,
                );
                assert.notEqual(cluster.pod(ordinal).file("data/member-id"), "", "its data must stay in place");
            }
            await survivor.create();
            await cluster.settledAt(3);
            await cluster.allReady();
            assert.equal((await cluster.readClusterState()).recovered, "2 abc");
            await cluster.sameData();
        });
    });

    it("never both accept writes, even when the request was withdrawn before the majority returns", async () => {
        await Cluster.with({ replicas: 3, env: ENV }, async (cluster) => {
            await requestRecovery(cluster);
            await cluster.allReady(2);
            await cluster.waitFor(
                "the cluster state to record the recovery",
                async () => (await cluster.readClusterState()).recovered === "2 abc",
            );
            await cluster.ask("");
            await cluster.createPods(0, 1);
            await cluster.settledAt(3);
            await cluster.allReady();
            for (const pod of [cluster.pod(0), cluster.pod(1)]) {
                assert.match(pod.said, /a member of the current recovery generation is serving/);
                assert.doesNotMatch(pod.said, /; stopping etcd/, "etcd was started on the previous generation's data");
            }
        });
    });

    it("converge when the recovery was refused after it had begun, as older scripts can do", async () => {
        await Cluster.with({ replicas: 3, env: ENV }, async (cluster) => {
            const survivor = await loseSurvivorDuringRecovery(cluster);
            await cluster.kubectl(
                ...["patch", "configmap", cluster.clusterStateName, "--type=merge"],
                ...["-p", '{"data":{"recovery-refused":"2 abc"}}'],
            );
            await survivor.create();
            await cluster.saysUnready(survivor, /HELD: the recovery from \S+ was refused after it had begun/);
            await cluster.createPods(0, 1);
            await cluster.allReady(0, 1);
            await cluster.etcdctl(cluster.pod(0), ["put", "majority", "acknowledged"]);
            const majority = () => [0, 1].map((ordinal) => cluster.pod(ordinal).file("data/member-id"));
            const before = majority();
            await cluster.settledAt(3);
            await cluster.allReady();
            assert.deepEqual(majority(), before, "the vetoing majority must not join the refused member");
            assert.equal(await value(cluster, survivor, "majority"), "acknowledged");
            await cluster.sameData();
        });
    });

    it("do not result from a request that predates the cluster-state ConfigMap, but a later request counts", async () => {
        await Cluster.with({ replicas: 3, env: ENV }, async (cluster) => {
            await cluster.createPods();
            await cluster.allReady();
            await cluster.settledAt(3);
            await cluster.etcdctl(cluster.pod(1), ["put", "key", "acknowledged"]);
            await Promise.all(cluster.pods.map((pod) => pod.vanish()));
            // Simulates `pulumi destroy` and `pulumi up` with the request left in the stack's config.
            await cluster.ask("2 left");
            await cluster.recreateClusterState();
            await cluster.ask("2 left");
            await cluster.createPods(2);
            await cluster.waitFor("the request to be refused", async () => {
                return (await cluster.readClusterState())["recovery-refused"] === "2 left";
            });
            await cluster.saysUnready(cluster.pod(2), /NOT READY: .* has no leader/);
            await cluster.ask("2 later");
            await cluster.saysUnready(cluster.pod(2), /RECOVERY from the data of/);
            await cluster.createPods(0, 1);
            await cluster.allReady();
            await cluster.waitForVeto("2 later");
            assert.equal(await value(cluster, cluster.pod(2), "key"), "acknowledged");
        });
    });

    it("have different member IDs, even with the same token and names", async () => {
        await Cluster.with({ replicas: 3, env: ENV }, async (cluster) => {
            await cluster.createPods();
            await cluster.allReady();
            const before = await cluster.settledAt(3);
            await Promise.all(cluster.pods.map((pod) => pod.vanish()));
            await cluster.recreateClusterState();
            for (const pod of cluster.pods) {
                fs.rmSync(pod.path("data"), { recursive: true });
                fs.mkdirSync(pod.path("data"));
            }
            await cluster.createPods();
            await cluster.allReady();
            const after = await cluster.settledAt(3);
            const ids = new Set([...before, ...after].map(({ id }) => id));
            assert.equal(ids.size, 6);
        });
    });
});
