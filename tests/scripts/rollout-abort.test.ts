// When the rollout has nothing to do or cannot do anything, it exits with a reason instead of waiting for its
// ten-minute timeout.
import assert from "node:assert/strict";

import type { Cluster } from "../support/shell/cluster";
import type { FakePod } from "../support/shell/pod";
import { PodObjects } from "../support/shell/pod-objects";

describe("the rollout exits immediately", () => {
    let cluster: Cluster;
    let pods: PodObjects;
    let job: FakePod;

    before(async () => {
        ({ cluster, pods } = await PodObjects.ofThree("new"));
        await pods.reset("old", "old", "old");
        await pods.allow(3);
    });

    afterEach(() => job.vanish());
    after(() => cluster.destroy());

    async function begin(): Promise<void> {
        job = await cluster.addRollout({});
        await job.create();
    }

    async function ends(code: number, verdict: RegExp): Promise<void> {
        await cluster.waitFor("the rollout to end", () => job.exit);
        assert.equal(job.exit?.code, code, job.said);
        assert.match(job.file("state/verdict"), verdict);
        assert.deepEqual(await pods.stopping(), [], job.said);
    }

    it("when a recovery was vetoed, after waiting while it was pending", async () => {
        // The members cannot veto a request that they cannot read.
        await Promise.all(cluster.pods.map((pod) => pod.api.set("refused")));
        await cluster.ask("1 first");
        await begin();
        await cluster.waitFor("the rollout to wait", () => /waiting for the recovery from ordinal 1/.test(job.said));
        assert.deepEqual(await pods.stopping(), []);
        await Promise.all(cluster.pods.map((pod) => pod.api.set("up")));
        await ends(1, /^refused to recover from ordinal 1: the cluster has a quorum.*Unset recoverFrom/);
    });

    it("when the StatefulSet is scaled to 0", async () => {
        await cluster.setReplicas(0);
        await cluster.controllerHasSeen();
        await begin();
        await ends(1, /scaled to 0, so nothing was changed in etcd/);
    });

    it("when there is no StatefulSet", async () => {
        await cluster.kubectl("delete", "statefulset", cluster.set, "--cascade=background");
        await begin();
        await ends(1, /^there is nothing to roll out: .*NotFound.*statefulsets/);
    });

    it("when it receives SIGTERM", async () => {
        await cluster.applyObjects();
        await begin();
        await cluster.waitFor("the rollout to wait", () => /waiting: the StatefulSet controller/.test(job.said));
        assert.ok((await job.term()) < 10_000);
        assert.equal(job.exit?.code, 143);
    });
});
