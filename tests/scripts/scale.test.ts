// Members join one at a time as learners and leave from the highest ordinal down. Other members are unaffected.
import assert from "node:assert/strict";

import { joinedOneAtATime, listsDuring } from "../support/shell/member-lists";
import { Cluster } from "../support/shell/cluster";
import { killWhen } from "../support/shell/points";

describe("scaling", () => {
    it("goes from 3 to 5 and back under writes", async () => {
        // The turn of a lower ordinal may come late on a slow machine.
        await Cluster.with({ replicas: 3, env: { PRE_STOP_SECONDS: "50" } }, async (cluster) => {
            await cluster.createPods();
            await cluster.allReady();
            const original = await cluster.settledAt(3);
            const countStarts = () =>
                cluster.pods.slice(0, 3).map(({ log }) => log.match(/"starting an etcd/g)!.length);
            const starts = countStarts();
            const writer = cluster.writer();

            const members = () => cluster.memberList(cluster.pod(0));
            const growing = await listsDuring(members, async () => {
                await cluster.scale(5);
                await cluster.allReady();
            });
            const five = await cluster.settledAt(5);
            joinedOneAtATime(growing);
            for (const member of original) {
                assert.deepEqual(
                    five.find((other) => other.id === member.id),
                    member,
                );
            }
            await cluster.sameData();

            // The hardest case: a departing member leads.
            const last = five.find((member) => member.name === cluster.pod(4).name)!;
            await cluster.etcdctl(await cluster.leader(), ["move-leader", last.id]);
            const shrinking = await listsDuring(members, () => cluster.scale(3));
            assert.deepEqual(await cluster.settledAt(3), original);
            for (const list of shrinking) {
                const ordinals = list.map((member) => Number(member.name.split("-").at(-1))).sort();
                assert.deepEqual(ordinals, [...ordinals.keys()], "a member left before a higher ordinal");
            }
            const left = cluster.pods.slice(3);
            left.forEach((pod) => assert.match(pod.said, /left the cluster/));

            await writer.stop();
            assert.ok(writer.acknowledged.size > 100, `only ${writer.acknowledged.size} writes`);
            assert.deepEqual(await writer.lost(cluster.pod(0).clientUrl), []);
            assert.deepEqual(
                cluster.pods.map((pod) => pod.restarts),
                [0, 0, 0, 0, 0],
            );
            assert.deepEqual(countStarts(), starts, "a remaining member has restarted etcd");
            await cluster.sameData();
        });
    });

    it("adds a member under a new ID when its pod returns with the old volume", async () => {
        await Cluster.with({ replicas: 3 }, async (cluster) => {
            await cluster.createPods();
            await cluster.allReady();
            const old = cluster.pod(2).file("data/member-id");
            await cluster.scale(2);
            await cluster.settledAt(2);
            await cluster.etcdctl(cluster.pod(0), ["put", "meanwhile", "written"]);
            await cluster.scale(3);
            await cluster.allReady();
            const members = await cluster.settledAt(3);
            assert.ok(!members.some((member) => member.id === old), `${old} is back`);
            assert.match(cluster.pod(2).said, /quarantining the data of member/);
            assert.equal(cluster.pod(2).restarts, 0);
            assert.equal(await cluster.etcdctl(cluster.pod(2), ["get", "meanwhile", "--print-value-only"]), "written");
            await cluster.sameData();
        });
    });

    it("resumes a join that was killed at any point", async () => {
        await Cluster.with({ replicas: 1 }, async (cluster) => {
            await cluster.createPods();
            await cluster.allReady();
            const points = ["data/joining", "data/default.etcd/member/wal", "data/default.etcd/member/snap/db"];
            await cluster.setReplicas(2);
            await cluster.addPod();
            await cluster.controllerHasSeen();
            await cluster.createPods(1);
            for (const point of points) {
                await killWhen(cluster.pod(1), point);
                await cluster.pod(1).start();
            }
            await cluster.allReady();
            await cluster.settledAt(2);
            await cluster.sameData();
        });
    });

    it("waits to join while the API server does not answer, and joins once it does", async () => {
        await Cluster.with({ replicas: 1 }, async (cluster) => {
            await cluster.createPods();
            await cluster.allReady();
            await cluster.setReplicas(2);
            const joiner = await cluster.addPod();
            await cluster.controllerHasSeen();
            await joiner.api.set("refused");
            await joiner.create();
            await cluster.saysUnready(joiner, /WAITING/);
            assert.equal((await cluster.memberList()).length, 1);
            await joiner.api.set("up");
            await cluster.allReady();
            await cluster.settledAt(2);
        });
    });

    it("does not add a member for a surplus pod", async () => {
        await Cluster.with({ replicas: 1 }, async (cluster) => {
            await cluster.createPods();
            await cluster.allReady();
            await cluster.addPod();
            await cluster.createPods(1);
            await cluster.saysUnready(cluster.pod(1), /not joining/);
            assert.equal((await cluster.memberList()).length, 1);
        });
    });
});
