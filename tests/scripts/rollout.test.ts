// Which pod the rollout restarts, and when. rollout/rollout.sh runs in a pod like its Job's, the members run real etcd,
// and the tests simulate the controllers and the kubelet on Pod objects.
import assert from "node:assert/strict";
import * as http from "http";

import { setRollbackAlarm } from "../support/shell/client";
import { Cluster } from "../support/shell/cluster";
import { environment } from "../support/shell/environment";
import type { FakePod } from "../support/shell/pod";
import { PodObjects } from "../support/shell/pod-objects";
import { Proxy } from "../support/shell/proxy";

const [OLD, NEW] = ["old", "new"];

describe("the rollout", () => {
    let cluster: Cluster;
    let pods: PodObjects;
    let job: FakePod;

    before(async () => {
        ({ cluster, pods } = await PodObjects.ofThree(NEW));
    });

    beforeEach(async () => {
        await pods.reset(OLD, OLD, OLD);
        await pods.allow(1);
    });

    afterEach(() => job.vanish());
    after(() => cluster.destroy());

    async function begin(env: Record<string, string> = {}): Promise<void> {
        job = await cluster.addRollout(env);
        await job.create();
    }

    const says = (pattern: RegExp) => cluster.waitFor(`the rollout to say ${pattern}`, () => pattern.test(job.said));

    const asked = () =>
        cluster.waitFor("a pod to be terminating", async () => {
            const ordinals = await pods.stopping();
            return ordinals.length > 0 ? ordinals : undefined;
        });

    /** Replaces a terminating pod as the StatefulSet controller and the kubelet would. */
    async function restart(ordinal: number): Promise<void> {
        await cluster.pod(ordinal).delete();
        await pods.remove(ordinal);
        await pods.add(ordinal, NEW);
        await pods.condition(ordinal, "False");
        await cluster.pod(ordinal).create();
        await cluster.allReady(ordinal);
        await pods.condition(ordinal, "True");
    }

    it("waits for the disruption budget, then restarts followers from the highest ordinal down and the leader last", async () => {
        const highest = cluster.pod(2).file("data/member-id");
        await cluster.waitFor("the highest ordinal to lead", async () => {
            const leader = await cluster.leader();
            return leader.name === cluster.pod(2).name || !(await cluster.etcdctl(leader, ["move-leader", highest]));
        });
        await pods.allow(0);
        await begin();
        await says(/waiting to restart .*-1: .*disruption budget/);
        assert.deepEqual(await pods.stopping(), []);
        for (const ordinal of [1, 0, 2]) {
            await pods.allow(1);
            assert.deepEqual(await asked(), [ordinal]);
            // The budget allows another eviction, so it is the rollout that waits.
            await pods.allow(1);
            await says(new RegExp(`waiting: pod .*-${ordinal} is being stopped`));
            await restart(ordinal);
        }
        await cluster.waitFor("the rollout to be done", () => job.exit);
        assert.equal(job.exit?.code, 0, job.said);
        assert.match(job.file("state/verdict"), /^all 3 members run revision new\nreason-code: rolled-out replicas=3$/);
        assert.match(cluster.pod(2).said, /transferred leadership to/);
    });

    it("does not evict a pod that has replaced the one that it checked", async () => {
        // The last check before an eviction is whether the pod leads. The test replaces the pod at that moment.
        const impostor = "127.0.255.1";
        const before = await pods.uid(2);
        let swapped: Promise<void> | undefined;
        const swap = async () => {
            await pods.remove(2);
            await pods.add(2, NEW);
        };
        const server = http.createServer((request, response) => {
            const path = String(request.url);
            const ready = path === "/metrics" ? (swapped ??= swap()) : Promise.resolve();
            void ready.then(() => response.end(path === "/metrics" ? "etcd_server_is_leader 0\n" : "ok\n"));
        });
        const { address } = cluster.pod(2).spec;
        const members = new Proxy({ host: address, port: 2379 }, impostor, 2379);
        await new Promise<void>((resolve) => server.listen(2381, impostor, resolve));
        await members.start();
        const { dns } = environment();
        dns.unpublish(cluster.host(2), address);
        dns.publish(cluster.host(2), impostor);
        try {
            await begin();
            await says(/waiting to restart .*-2: .*[Pp]recondition/);
            assert.notEqual(await pods.uid(2), before);
            assert.ok(!(await pods.stopping()).includes(2), job.said);
        } finally {
            server.close();
            await members.stop();
            dns.unpublish(cluster.host(2), impostor);
            dns.publish(cluster.host(2), address);
        }
    });

    it("replaces outdated pods that stay unready first, and restarts the timer for each of them", async () => {
        await pods.condition(0, "False", "the reason of 0");
        await pods.condition(1, "False", "the reason of 1");
        await begin({ UNREADY_SECONDS: "6" });
        await says(/waiting: pod .*-0 is not Ready \( *the reason of 0/);
        assert.deepEqual(await pods.stopping(), []);
        await says(/replacing .*-1, which is outdated and not Ready: *the reason of 1/);
        await says(/replacing .*-0, which is outdated and not Ready: *the reason of 0/);
        // The rollout logs before it deletes the pod.
        await cluster.waitFor("both pods to be terminating", async () => (await pods.stopping()).join() === "0,1");
        const [first, second] = [...job.said.matchAll(/^(\S+) .*: replacing/gm)].map(([, time]) => Date.parse(time!));
        assert.ok(second! - first! >= 6000, job.said);
        // The healthy pod is outdated too, but is not restarted until the others are back.
        await pods.remove(0, 1);
        await says(/waiting: pod .*-0 does not exist; pod .*-1 does not exist/);
        assert.deepEqual(await pods.stopping(), []);
    });

    it("does not replace an outdated pod that becomes Ready again in time", async () => {
        await pods.allow(0);
        await pods.condition(1, "False");
        await begin({ UNREADY_SECONDS: "20" });
        await says(/waiting: pod .*-1 is not Ready/);
        await pods.condition(1, "True");
        await says(/waiting to restart/);
        const again = Date.now();
        await pods.condition(1, "False");
        await says(/replacing .*-1/);
        // The script counts whole seconds.
        assert.ok(Date.now() - again >= 19_000, job.said);
    });

    it("resumes the client writes that an abandoned rollback has stopped", async () => {
        const put = () => cluster.etcdctl(cluster.pod(0), ["put", "key", "value"]);
        await pods.reset(NEW, NEW, NEW);
        await setRollbackAlarm(cluster.pod(0).clientUrl, cluster.password, "ACTIVATE");
        await assert.rejects(put(), /database space exceeded/);
        await begin();
        await cluster.waitFor("the rollout to be done", () => job.exit);
        assert.equal(job.exit?.code, 0, job.said);
        assert.equal(await put(), "OK");
    });
});

describe("the rollout of two members", () => {
    it("bypasses the disruption budget, which would never allow an eviction", async () => {
        await Cluster.with({ replicas: 2 }, async (cluster) => {
            await cluster.createPods();
            await cluster.allReady();
            const pods = new PodObjects(cluster);
            await pods.newest(NEW);
            await pods.reset(OLD, OLD);
            await pods.allow(0);
            const follower = cluster.pods.indexOf(await cluster.leader()) === 0 ? 1 : 0;
            const job = await cluster.addRollout({});
            await job.create();
            await cluster.waitFor("a pod to be terminating", async () => (await pods.stopping()).length > 0);
            assert.deepEqual(await pods.stopping(), [follower]);
        });
    });
});
