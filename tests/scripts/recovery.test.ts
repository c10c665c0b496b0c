// A cluster that permanently lost its quorum recovers from the requested ordinal: only once, and never while a quorum
// is serving.
import assert from "node:assert/strict";

import { Cluster } from "../support/shell/cluster";
import { login, put } from "../support/shell/client";
import { environment } from "../support/shell/environment";

/** Shortens the one-minute veto period. */
const OPTIONS = { replicas: 3, env: { VETO_SECONDS: "12" } };

describe("recovery", () => {
    it("continues from the named ordinal, and the others join with empty disks", async () => {
        await Cluster.with(OPTIONS, async (cluster) => {
            await cluster.createPods();
            await cluster.allReady();
            const survivor = cluster.pod(1);
            const identity = await cluster.clusterId(survivor);
            await cluster.etcdctl(survivor, ["put", "kept", "yes"]);
            const lost = [cluster.pod(0), cluster.pod(2)];
            await Promise.all(lost.map((pod) => pod.vanish()));
            lost.forEach((pod) => pod.wipeData());
            await cluster.createPods(0, 2);
            await cluster.saysUnready(survivor, /no leader.*No leader/);

            await cluster.ask("1 first");
            await cluster.waitFor("the recovery", () => /RECOVERY from the data of/.test(survivor.said));
            await cluster.allReady();
            await cluster.settledAt(3);
            const { recovered, formed, "previous-cluster-ids": previous } = await cluster.readClusterState();
            assert.deepEqual([recovered, formed, previous], ["1 first", await cluster.clusterId(survivor), identity]);
            for (const pod of cluster.pods) {
                assert.equal(await cluster.etcdctl(pod, ["get", "kept", "--print-value-only"]), "yes");
                assert.equal(pod.restarts, 0);
            }
            // The quorum is lost again while the request is still set, but a request is carried out only once.
            await Promise.all([cluster.pod(0).vanish(), cluster.pod(2).vanish()]);
            await cluster.saysUnready(survivor, /no leader.*No leader/);
            await assert.rejects(cluster.saysUnready(survivor, /RECOVERY/, 20));
        });
    });

    it("is vetoed while a quorum is serving, even if the named member cannot reach it", async () => {
        // The leader checks for requests to veto every ten seconds, and may be slow.
        await Cluster.with({ ...OPTIONS, env: { VETO_SECONDS: "25" } }, async (cluster) => {
            await cluster.createPods();
            await cluster.allReady();
            const before = await cluster.settledAt(3);
            const lonely = cluster.pod(2);
            await lonely.vanish();
            // DNS fails in both directions, but the pod still reaches the API server.
            lonely.spec.resolvConf = "nameserver 192.0.2.1\noptions timeout:1 attempts:1\n";
            await lonely.create();
            lonely.spec.hosts.forEach((host) => environment().dns.unpublish(host, lonely.spec.address));
            await cluster.saysUnready(lonely, /no leader/);
            await cluster.ask("2 second");
            await cluster.waitForVeto("2 second");
            await assert.rejects(
                cluster.waitFor("a second cluster", () => /recovering as a cluster of one/.test(lonely.said), 40),
                /waited 40 s/,
            );
            assert.deepEqual(await cluster.memberList(cluster.pod(0)), before);
        });
    });

    it("quarantines the disks that were absent, so that they never vote again", async () => {
        await Cluster.with(OPTIONS, async (cluster) => {
            await cluster.createPods();
            await cluster.allReady();
            const away = [cluster.pod(0), cluster.pod(1)];
            const old = away.map((pod) => pod.file("data/member-id"));
            await Promise.all(away.map((pod) => pod.vanish()));
            await cluster.ask("2 third");
            await cluster.allReady(2);
            const { clientUrl } = cluster.pod(2);
            await put(clientUrl, "after", "recovery", await login(clientUrl, cluster.password));
            // Together these two are a quorum of the previous generation.
            await cluster.createPods(0, 1);
            await cluster.allReady();
            const members = await cluster.settledAt(3);
            old.forEach((id) => assert.ok(!members.some((member) => member.id === id), `member ID ${id} was reused`));
            for (const pod of cluster.pods) {
                assert.equal(await cluster.etcdctl(pod, ["get", "after", "--print-value-only"]), "recovery");
            }
            await cluster.sameData();
        });
    });
});
