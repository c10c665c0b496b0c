// The preStop hook removes its member only when the StatefulSet clearly says that it is surplus.
import assert from "node:assert/strict";

import { Cluster, Member } from "../support/shell/cluster";

describe("preStop keeps the member", () => {
    let cluster: Cluster;
    let members: Member[];

    before(async () => {
        // Shorten the 30-second wait.
        cluster = await Cluster.ready({ replicas: 3, env: { API_RETRY_SECONDS: "2" } });
        members = await cluster.settledAt(3);
        // Pod 2 is surplus from here on, but each test gives it a reason to doubt that.
        await cluster.setReplicas(2);
    });

    after(() => cluster.destroy());

    afterEach(async () => {
        await cluster.pod(2).api.set("up");
        await cluster.applyObjects();
        await cluster.setReplicas(2);
    });

    async function stays(reason: RegExp): Promise<void> {
        const pod = cluster.pod(2);
        const already = pod.said.length;
        const hook = await pod.preStop();
        assert.equal(hook.code, 0, hook.output);
        assert.match(pod.said.slice(already), reason);
        assert.equal(pod.file("state/leaving"), "");
        assert.deepEqual(await cluster.memberList(cluster.pod(0)), members);
        assert.ok(hook.milliseconds < 20_000, `it took ${hook.milliseconds} ms of the grace period`);
    }

    it("when the API server refuses the connection", async () => {
        await cluster.pod(2).api.set("refused");
        await stays(/not leaving: .*refused/);
    });

    it("when the API server does not answer", async () => {
        await cluster.pod(2).api.set("silent");
        await stays(/not leaving: .*(no answer|timeout)/i);
    });

    it("when the API server rejects the pod's token", async () => {
        const good = cluster.pod(2).spec.serviceAccount;
        cluster.pod(2).mount({ ...good, token: "nobody" });
        await stays(/not leaving: .*(logged in|unauthorized|credentials)/i);
        cluster.pod(2).mount(good);
    });

    it("when the pod may not read the StatefulSet", async () => {
        await cluster.kubectl("delete", "rolebinding", cluster.set);
        await stays(/not leaving: .*forbidden/i);
    });

    it("when replicas is 0", async () => {
        await cluster.setReplicas(0);
        await stays(/as a restart \(replicas 0\)/);
    });

    it("when replicas includes its ordinal", async () => {
        await cluster.setReplicas(3);
        await stays(/as a restart \(replicas 3\)/);
    });

    it("when the StatefulSet does not exist", async () => {
        // Orphaning would need a garbage collector, and none runs here.
        await cluster.kubectl("delete", "statefulset", cluster.set, "--cascade=background");
        await stays(/not leaving: .*not found/i);
    });

    it("when the StatefulSet has a different UID", async () => {
        await stays(/not leaving: .*not the one/);
    });

    it("when the StatefulSet is being deleted", async () => {
        // The pod knows the current UID, so the deletion is the only reason to stay.
        const uid = await cluster.kubectl("get", "statefulset", cluster.set, "-o", "jsonpath={.metadata.uid}");
        await cluster.pod(2).exec(["/toolbox/sh", "-c", `echo ${uid} >/state/statefulset-uid`], 5);
        await cluster.kubectl("delete", "statefulset", cluster.set, "--cascade=foreground", "--wait=false");
        await stays(/as a restart/);
    });
});

describe("preStop removes the member", () => {
    it("only once when it runs twice, and the member does not rejoin", async () => {
        await Cluster.with({ replicas: 2 }, async (cluster) => {
            await cluster.createPods();
            await cluster.allReady();
            await cluster.setReplicas(1);
            assert.equal((await cluster.pod(1).preStop()).code, 0);
            assert.equal((await cluster.pod(1).preStop()).code, 0);
            assert.match((await cluster.pod(1).ready()).output, /leaving/);
            await cluster.settledAt(1);
            // etcd exits after its removal, and the script must not treat that as a crash.
            await cluster.waitFor("the pod to become idle", () =>
                /waiting for the pod to be stopped/.test(cluster.pod(1).said),
            );
            await cluster.waitFor("the liveness probe to pass", async () => (await cluster.pod(1).live()).code === 0);
            assert.ok((await cluster.pod(1).term()) < 4000);
            assert.equal((await cluster.memberList(cluster.pod(0))).length, 1);
        });
    });

    it("unless no quorum would remain, in which case the data and the cluster survive", async () => {
        // The removal can never succeed, so shorten the wait.
        await Cluster.with({ replicas: 3, env: { PRE_STOP_SECONDS: "40" } }, async (cluster) => {
            await cluster.createPods();
            await cluster.allReady();
            const members = await cluster.settledAt(3);
            await cluster.etcdctl(cluster.pod(0), ["put", "kept", "yes"]);
            await cluster.pod(0).kill9();
            await cluster.scale(1);
            assert.equal(cluster.pod(1).running || cluster.pod(2).running, false);
            await cluster.scale(3);
            await cluster.allReady();
            const after = await cluster.settledAt(3);
            assert.deepEqual(
                after.filter((member) => member.name !== cluster.pod(2).name),
                members.filter((member) => member.name !== cluster.pod(2).name),
            );
            assert.equal(await cluster.etcdctl(cluster.pod(1), ["get", "kept", "--print-value-only"]), "yes");
        });
    });
});

describe("the remaining member of two", () => {
    // On its own, etcd would wait for the other member's vote: it persists the commit of the removal only with its next
    // entry.
    it("restarts after a kill that follows the other's removal, even if no client has written since", async () => {
        await Cluster.with({ replicas: 2 }, async (cluster) => {
            await cluster.createPods();
            await cluster.allReady();
            await cluster.scale(1);
            await cluster.pod(0).kill9();
            await cluster.createPods(0);
            await cluster.allReady(0);
        });
    });
});
