// A scale-down ends with the desired members Ready, even when surplus members are dead or stop without leaving.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { Cluster } from "../support/shell/cluster";
import { environment } from "../support/shell/environment";

/** `kubectl scale` with a controller that reacts at once: it writes the status and terminates all surplus pods. */
async function scale(cluster: Cluster, replicas: number): Promise<void> {
    await cluster.setReplicas(replicas);
    const surplus = cluster.pods.slice(replicas).filter((pod) => pod.running);
    await cluster.controllerHasSeen();
    await Promise.all(surplus.map((pod) => pod.delete()));
}

/** Asserts that the member list holds exactly the desired members, and that they serve. */
async function ends(cluster: Cluster, replicas: number): Promise<void> {
    await cluster.settledAt(replicas);
    await cluster.allReady(...Array.from({ length: replicas }, (_, ordinal) => ordinal));
    assert.equal(await cluster.etcdctl(cluster.pod(0), ["get", "before", "--print-value-only"]), "yes");
    await cluster.etcdctl(cluster.pod(0), ["put", "after", "yes"]);
}

async function from(members: number, test: (cluster: Cluster) => Promise<void>): Promise<void> {
    await Cluster.with({ replicas: members, initialClusterSize: members }, async (cluster) => {
        await cluster.createPods();
        await cluster.allReady();
        await cluster.settledAt(members);
        await cluster.etcdctl(cluster.pod(0), ["put", "before", "yes"]);
        await test(cluster);
    });
}

describe("scaling down with dead members", () => {
    for (const [members, replicas, dead] of [
        [3, 1, [2]],
        [3, 1, [1]],
        [5, 2, [3, 4]],
        [4, 2, [3]],
        [7, 3, [4, 6]],
    ] as const) {
        it(`goes from ${members} to ${replicas} while ${dead.join(" and ")} ${dead.length > 1 ? "are" : "is"} dead`, async () => {
            await from(members, async (cluster) => {
                await Promise.all(dead.map((ordinal) => cluster.pod(ordinal).vanish()));
                await scale(cluster, replicas);
                await ends(cluster, replicas);
            });
        });
    }
});

describe("scaling down with members in a crash loop", () => {
    it("goes from 3 to 1", async () => {
        await from(3, async (cluster) => {
            const leavers = cluster.pods.slice(1);
            const looping = setInterval(() => leavers.forEach((pod) => pod.crash()), 500);
            try {
                await cluster.waitFor("them to crash", () => leavers.every((pod) => pod.restarts > 2));
                await scale(cluster, 1);
            } finally {
                clearInterval(looping);
            }
            await ends(cluster, 1);
        });
    });

    it("goes from 3 to 1 while one member's WAL is unreadable", async () => {
        await from(3, async (cluster) => {
            const leaver = cluster.pod(2);
            await leaver.vanish();
            const log = leaver.path("data/default.etcd/member/wal");
            fs.readdirSync(log)
                .filter((name) => name.endsWith(".wal"))
                .forEach((name) => fs.writeFileSync(path.join(log, name), "x".repeat(4096)));
            await leaver.create();
            const crashes = () => leaver.said.match(/etcd exited after|container ended/g)?.length ?? 0;
            await cluster.waitFor("it to crash", () => crashes() > 1);
            await scale(cluster, 1);
            await ends(cluster, 1);
        });
    });
});

describe("scaling down with members that stop without leaving", () => {
    for (const ordinals of [[2], [1], [1, 2]]) {
        it(`goes from 3 to 1 while the API server refuses ${ordinals.join(" and ")}`, async () => {
            await from(3, async (cluster) => {
                await Promise.all(ordinals.map((ordinal) => cluster.pod(ordinal).api.set("refused")));
                await scale(cluster, 1);
                await ends(cluster, 1);
            });
        });
    }

    it("goes from 3 to 1 while only the first pod has the new password", async () => {
        await from(3, async (cluster) => {
            const password = "another-password";
            environment().leaks.forbid(password);
            const secrets = { "root-password/password": password, "root-password/previous": cluster.password };
            cluster.pod(0).mountSecrets(secrets);
            const login = () => cluster.etcdctl(cluster.pod(0), ["get", "before"], password);
            await cluster.waitFor("the new password", () => login().then(Boolean, () => false));
            await scale(cluster, 1);
            const list = await cluster.waitFor("a list of one", async () => {
                const text = await cluster.etcdctl(cluster.pod(0), ["member", "list"], password);
                return text.includes("\n") ? undefined : text;
            });
            assert.match(list, new RegExp(`, ${cluster.pod(0).name}, `));
            await cluster.allReady(0);
        });
    });

    it("goes from 3 to 1 after the StatefulSet was recreated and adopted its orphaned pods", async () => {
        await from(3, async (cluster) => {
            // No garbage collector runs here, so orphaning would hang, and a cascading delete leaves the pods alone.
            await cluster.kubectl("delete", "statefulset", cluster.set, "--cascade=background");
            await cluster.applyObjects();
            await cluster.controllerHasSeen();
            const uid = await cluster.kubectl("get", "statefulset", cluster.set, "-o", "jsonpath={.metadata.uid}");
            const follows = () => cluster.pods.every((pod) => pod.file("state/statefulset-uid") === uid);
            await cluster.waitFor("the pods to record the new UID", follows, 120);
            await scale(cluster, 1);
            await ends(cluster, 1);
            cluster.pods.slice(1).forEach((pod) => assert.doesNotMatch(pod.said, /as a restart/));
        });
    });
});

describe("scaling down while no pod can reach the API server", () => {
    it("loses the quorum, reports that no data is lost, and is undone by scaling up again", async () => {
        await from(3, async (cluster) => {
            await Promise.all(cluster.pods.map((pod) => pod.api.set("refused")));
            await scale(cluster, 1);
            await cluster.pod(0).api.set("up");
            const says = /the cluster has 3 members, but StatefulSet .* was scaled to 1.*No data is lost. Scale up/;
            await cluster.saysUnready(cluster.pod(0), says);
            await Promise.all(cluster.pods.map((pod) => pod.api.set("up")));
            await cluster.scale(3);
            await ends(cluster, 3);
        });
    });
});
