// While anything is unhealthy the rollout restarts no pod, and if that lasts it fails with the cause. All pods but one
// are outdated and the disruption budget allows evictions, so only the rollout's own checks prevent a restart.
import assert from "node:assert/strict";

import type { Cluster } from "../support/shell/cluster";
import { environment } from "../support/shell/environment";
import type { FakePod } from "../support/shell/pod";
import { PodObjects } from "../support/shell/pod-objects";

const [OLD, NEW] = ["old", "new"];

describe("the rollout is blocked", () => {
    let cluster: Cluster;
    let pods: PodObjects;
    let job: FakePod;

    before(async () => {
        ({ cluster, pods } = await PodObjects.ofThree(NEW));
    });

    beforeEach(async () => {
        await cluster.setReplicas(3);
        await cluster.controllerHasSeen();
        await pods.reset(NEW, OLD, OLD);
        await pods.allow(3);
    });

    afterEach(() => job.vanish());
    after(() => cluster.destroy());

    /** Runs a rollout until it fails, asserts that it terminated no pod, and returns its termination message. */
    async function verdict(env: Record<string, string> = {}): Promise<string> {
        const before = await pods.stopping();
        job = await cluster.addRollout({ NO_PROGRESS_SECONDS: "2", ...env });
        await job.create();
        // Every step waits for each unresponsive member in turn.
        await cluster.waitFor("the rollout to end", () => job.exit, 120);
        assert.equal(job.exit?.code, 1, job.said);
        assert.deepEqual(await pods.stopping(), before, job.said);
        return job.file("state/verdict");
    }

    it("by an unready pod, and reports Kubernetes' reason", async () => {
        await pods.condition(0, "False", "containers with unready status: [etcd]");
        // The rollout looks for the cause only after a short delay.
        const text = await verdict({ NO_PROGRESS_SECONDS: "10" });
        assert.match(text, /^gave up after 10 s without progress: waiting: pod \S+-0 is not Ready \( *containers with/);
        assert.match(text, /No further member was restarted: 2 of 3 still run the previous revision/);
    });

    it("by a pod that is Ready but not serving", async () => {
        const leader = await cluster.leader();
        const hung = cluster.pods.find((pod) => pod !== leader)!;
        hung.signalEtcd("SIGSTOP");
        assert.match(await verdict(), new RegExp(`: waiting: ${hung.name} is not serving\\. No further`));
        hung.signalEtcd("SIGCONT");
        await cluster.allReady();
    });

    it("by a pod that is being stopped", async () => {
        await cluster.kubectl("delete", "pod", cluster.pod(0).name, "--wait=false");
        assert.match(await verdict(), /: waiting: pod \S+-0 is being stopped\. No further/);
    });

    it("by a pod that does not exist", async () => {
        await pods.remove(0);
        assert.match(await verdict(), /: waiting: pod \S+-0 does not exist\. No further/);
    });

    it("by a pod that serves but is not a member", async () => {
        await cluster.setReplicas(4);
        await cluster.controllerHasSeen();
        await pods.add(3, NEW);
        const { address } = cluster.pod(0).spec;
        environment().dns.publish(cluster.host(3), address);
        assert.match(await verdict(), /: waiting: \S+-3 is not a started voter in the member list\. No further/);
        environment().dns.unpublish(cluster.host(3), address);
    });

    it("by a surplus member that has not left", async () => {
        await cluster.setReplicas(2);
        await cluster.controllerHasSeen();
        const id = cluster.pod(2).file("data/member-id");
        assert.match(await verdict(), new RegExp(`: waiting: member ${id} of \\S+-2 has not left yet\\. No further`));
    });

    it("by a controller that has not seen the newest revision", async () => {
        const template = { metadata: { annotations: { revision: "newer" } } };
        const patch = JSON.stringify({ spec: { template } });
        await cluster.kubectl("patch", "statefulset", cluster.set, "--type=merge", "-p", patch);
        assert.match(await verdict(), /: waiting: the StatefulSet controller has not seen the newest revision/);
    });

    it("by a lost quorum", async () => {
        [0, 1].forEach((ordinal) => cluster.pod(ordinal).signalEtcd("SIGSTOP"));
        assert.match(await verdict(), /: waiting: .*no member answers: no other member serves\. No further/);
        [0, 1].forEach((ordinal) => cluster.pod(ordinal).signalEtcd("SIGCONT"));
        await cluster.allReady();
    });

    it("by outdated, unready pods whose votes are needed for the quorum", async () => {
        // For example, logins to the old pods fail and the new revision does not start.
        await pods.reset(OLD, OLD, NEW);
        await Promise.all([0, 1, 2].map((ordinal) => pods.condition(ordinal, "False")));
        cluster.pod(2).signalEtcd("SIGSTOP");
        assert.match(
            await verdict({ NO_PROGRESS_SECONDS: "12", UNREADY_SECONDS: "2" }),
            /: waiting: pod \S+-0 is not Ready .*No further/,
        );
        cluster.pod(2).signalEtcd("SIGCONT");
        await cluster.allReady();
    });

    it("by a new revision that cannot start while the old members have temporarily lost their quorum", async () => {
        await pods.reset(OLD, OLD, NEW);
        await cluster.pod(2).vanish();
        await pods.condition(2, "False", "ImagePullBackOff", false);
        cluster.pod(0).signalEtcd("SIGSTOP");
        await Promise.all([0, 1].map((ordinal) => pods.condition(ordinal, "False", "no leader")));
        try {
            assert.match(
                await verdict({ NO_PROGRESS_SECONDS: "20", UNREADY_SECONDS: "2" }),
                /: waiting: pod \S+-0 is not Ready/,
            );
        } finally {
            cluster.pod(0).signalEtcd("SIGCONT");
            await cluster.pod(2).create();
            await cluster.allReady();
        }
    });

    it("by more replicas than it supports", async () => {
        await cluster.setReplicas(10);
        await cluster.controllerHasSeen();
        assert.match(await verdict(), /has 10 replicas, but at most 9 are supported/);
    });

    it("by an unreachable API server, until that answers again", async () => {
        job = await cluster.addRollout({});
        await job.api.set("refused");
        await job.create();
        await cluster.waitFor("the rollout to wait", () => /waiting: .*refused/.test(job.said));
        await job.api.set("up");
        await cluster.waitFor("a pod to be terminating", async () => (await pods.stopping()).length > 0);
    });

    it("for a full timeout after the last progress, and then fails", async () => {
        await pods.condition(0, "False");
        job = await cluster.addRollout({ NO_PROGRESS_SECONDS: "8" });
        await job.create();
        await cluster.waitFor("the rollout to wait", () => /waiting: pod \S+-0 is not Ready/.test(job.said));
        await pods.condition(1, "False");
        const changed = Date.now();
        await pods.condition(0, "True");
        await cluster.waitFor("the rollout to end", () => job.exit);
        // The script counts whole seconds.
        assert.ok(Date.now() - changed >= 7000, job.said);
    });
});
