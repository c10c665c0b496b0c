// Lost and stale disks.
import assert from "node:assert/strict";
import * as fs from "fs";

import { Cluster } from "../support/shell/cluster";
import { etcdRuns } from "../support/shell/points";
import { sleep } from "../support/shell/wait";

describe("a lost disk", () => {
    it("rejoins as a new member while writes continue", async () => {
        await Cluster.with({ replicas: 3 }, async (cluster) => {
            await cluster.createPods();
            await cluster.allReady();
            const before = await cluster.settledAt(3);
            const writer = cluster.writer();
            for (const pod of [cluster.pod(0), cluster.pod(1)]) {
                const lost = pod.file("data/member-id");
                await pod.vanish();
                pod.wipeData();
                const written = writer.acknowledged.size;
                await cluster.waitFor("writes without it", () => writer.acknowledged.size > written + 20);
                await pod.create();
                await cluster.allReady();
                const members = await cluster.settledAt(3);
                assert.ok(!members.some((member) => member.id === lost), `member ID ${lost} was reused`);
                assert.match(pod.said, /is lost; replacing the member/);
                assert.match(pod.said, /added as learner/);
                assert.match(pod.said, /promoted to voter/);
                assert.equal(pod.restarts, 0);
            }
            const after = await cluster.settledAt(3);
            const untouched = (list: typeof after) => list.find((member) => member.name === cluster.pod(2).name);
            assert.deepEqual(untouched(after), untouched(before));
            await writer.stop();
            assert.ok(writer.acknowledged.size > 50, `only ${writer.acknowledged.size} writes`);
            // This only checks that writes never stalled. docs/reliability.md covers the length of the pause.
            assert.ok(writer.longestGap < 60_000, `no write for ${writer.longestGap} ms`);
            assert.deepEqual(await writer.lost(cluster.pod(2).clientUrl), []);
            await cluster.sameData();
        });
    });

    it("leads to no empty cluster if it was the only one and the cluster state was emptied, until that is confirmed", async () => {
        await Cluster.with({ replicas: 1 }, async (cluster) => {
            const read = (field: string) =>
                cluster.kubectl("get", "configmap", cluster.clusterStateName, "-o", `jsonpath={.metadata.${field}}`);
            const permit = (uids: string) =>
                cluster.kubectl(
                    "annotate",
                    "--overwrite",
                    "configmap",
                    `${cluster.set}-recovery`,
                    `etcd-cluster/bootstrap-in=${uids}`,
                );

            /** Returns the confirmation that the pod asks for. */
            async function loseEverything(): Promise<string> {
                await cluster.allReady();
                const { formed } = await cluster.readClusterState();
                await cluster.waitFor("the leader's poll", async () => (await read("annotations")).includes(formed!));
                await cluster.pod(0).vanish();
                cluster.pod(0).wipeData();
                await cluster.kubectl(
                    "patch",
                    "configmap",
                    cluster.clusterStateName,
                    "--type=merge",
                    "-p",
                    '{"data":null}',
                );
                await cluster.pod(0).create();
                const { output } = await cluster.saysUnready(cluster.pod(0), /this stack has had a cluster/);
                return /confirmEmptyCluster (\S+)/.exec(output)![1]!;
            }

            const first = await read("uid");
            await permit(first);
            await cluster.createPods();
            const confirmation = await loseEverything();
            await permit(`${first} ${confirmation}`);
            assert.notEqual(await loseEverything(), confirmation);
        });
    });

    it("is replaced even after the cluster-state ConfigMap was emptied, because the leader rewrites it", async () => {
        await Cluster.with({ replicas: 3 }, async (cluster) => {
            await cluster.createPods();
            await cluster.allReady();
            const { formed } = await cluster.readClusterState();
            await cluster.settledAt(3);
            await cluster.emptyClusterState();
            await cluster.waitFor(
                "the leader to write it again",
                async () => (await cluster.readClusterState()).formed,
            );
            // Each member publishes its epoch again at a time of its own.
            const written = Object.entries(await cluster.readClusterState()).filter(
                ([key]) => !key.startsWith("epoch-"),
            );
            assert.deepEqual(Object.fromEntries(written), { initialClusterSize: "3", formed, root: "made" });
            // The rewrite needs no restart, and it is all that replacing a disk needs.
            cluster.pods.forEach((pod) => assert.equal(etcdRuns(pod), true));
            const lost = cluster.pod(2);
            await lost.vanish();
            lost.wipeData();
            await lost.create();
            await cluster.allReady();
            await cluster.settledAt(3);
            await cluster.sameData();
        });
    });

    it("on a majority of the members never leads to a second cluster", async () => {
        await Cluster.with({ replicas: 3 }, async (cluster) => {
            await cluster.createPods();
            await cluster.allReady();
            await Promise.all(cluster.pods.map((pod) => pod.vanish()));
            cluster.pod(0).wipeData();
            cluster.pod(1).wipeData();
            await cluster.createPods();
            await cluster.saysUnready(cluster.pod(0), /WAITING to join.*no new one is created/);
            await cluster.saysUnready(cluster.pod(1), /WAITING to join.*no new one is created/);
            await cluster.saysUnready(cluster.pod(2), /no leader/);
            await sleep(3000);
            assert.equal(etcdRuns(cluster.pod(0)) || etcdRuns(cluster.pod(1)), false);
            for (const pod of cluster.pods) {
                assert.equal((await pod.live()).code, 0);
                assert.equal(pod.restarts, 0);
            }
        });
    });

    it("on every member does not lead to a new cluster", async () => {
        await Cluster.with({ replicas: 2 }, async (cluster) => {
            await cluster.createPods();
            await cluster.allReady();
            await Promise.all(cluster.pods.map((pod) => pod.vanish()));
            cluster.pods.forEach((pod) => pod.wipeData());
            await cluster.createPods();
            await cluster.saysUnready(cluster.pod(0), /WAITING to join/);
            await cluster.saysUnready(cluster.pod(1), /WAITING to join/);
            assert.equal(etcdRuns(cluster.pod(0)) || etcdRuns(cluster.pod(1)), false);
        });
    });
});

describe("a stale disk", () => {
    it("of a replaced member is quarantined, and the pod joins as a new member", async () => {
        await Cluster.with({ replicas: 3 }, async (cluster) => {
            await cluster.createPods();
            await cluster.allReady();
            const pod = cluster.pod(1);
            await pod.vanish();
            fs.renameSync(pod.path("data"), pod.path("old"));
            await pod.create();
            await cluster.allReady();
            const second = pod.file("data/member-id");
            await pod.vanish();
            pod.wipeData();
            fs.cpSync(pod.path("old"), pod.path("data"), { recursive: true });
            const stale = pod.file("data/member-id");
            assert.notEqual(stale, second);
            await pod.create();
            await cluster.allReady();
            const members = await cluster.settledAt(3);
            assert.ok(!members.some((member) => member.id === stale || member.id === second));
            assert.ok(fs.existsSync(pod.path("data/set-aside")));
            await cluster.sameData();
        });
    });
});
