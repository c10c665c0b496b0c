// The events that a waiting rollout writes to a real API server, and how it interprets other events. Pods exist only as
// objects here; the tests simulate the controllers and the kubelet.
import assert from "node:assert/strict";

import { Cluster } from "../support/shell/cluster";
import { environment } from "../support/shell/environment";
import type { FakePod } from "../support/shell/pod";
import { PodObjects } from "../support/shell/pod-objects";

const QUICK = { TERMINAL_SECONDS: "6", QUIET_SECONDS: "2", REPEAT_SECONDS: "4" };
const REFUSED = 'pods "x" is forbidden: violates PodSecurity "restricted:latest": hostPort';

interface Written {
    type: string;
    reason: string;
    message: string;
    count: number;
    metadata: { name: string };
}

describe("the rollout reports what it waits for", () => {
    let cluster: Cluster;
    let pods: PodObjects;
    let job: FakePod;

    before(async () => {
        cluster = await Cluster.create({ replicas: 1 });
        pods = new PodObjects(cluster);
        await pods.newest("new");
    });
    afterEach(async () => {
        await job.vanish();
        await pods.remove();
        await cluster.kubectl("delete", "events", "--all");
    });
    after(() => cluster.destroy());

    async function begin(env: Record<string, string> = {}): Promise<void> {
        job = await cluster.addRollout({ ...QUICK, ...env });
        await job.create();
    }

    /** The events about the Job. */
    async function said(): Promise<Written[]> {
        const selector = `--field-selector=involvedObject.uid=${job.spec.env.JOB_UID}`;
        const { items } = JSON.parse(await cluster.kubectl("get", "events", selector, "-o", "json"));
        return items as Written[];
    }

    const warns = (pattern: RegExp, often = 1) =>
        cluster.waitFor(`a warning of ${pattern}`, async () =>
            (await said()).find(
                ({ type, reason, message, count }) =>
                    type === "Warning" && reason === "Waiting" && count >= often && pattern.test(message),
            ),
        );

    /** Writes a Warning event as a controller or the kubelet would. A higher `count` makes it a new occurrence. */
    async function warn(kind: string, name: string, reason: string, message: string, uid = "", count = 1) {
        const event = {
            apiVersion: "v1",
            kind: "Event",
            metadata: { name: `${name}.${reason.toLowerCase()}`, namespace: cluster.namespace },
            involvedObject: { kind, name, namespace: cluster.namespace, uid },
            ...{ type: "Warning", reason, message, count },
        };
        await environment().api.kubectl(["apply", "-f", "-"], JSON.stringify(event));
    }

    async function ends(verdict: RegExp): Promise<void> {
        await cluster.waitFor("the rollout to end", () => job.exit);
        assert.equal(job.exit?.code, 1, job.said);
        assert.match(job.file("state/verdict"), verdict);
        const last = (await said()).find(({ reason }) => reason === "Failed");
        assert.equal(last?.type, "Warning");
        assert.ok(job.file("state/verdict").startsWith(last!.message.slice(0, 800)), last!.message);
    }

    it("by updating one event, and fails when admission rejects a pod", async () => {
        const message = `create Pod ${cluster.set}-0 in StatefulSet ${cluster.set} failed error: ${REFUSED}`;
        await warn("StatefulSet", cluster.set, "FailedCreate", message);
        await begin();
        await warns(/^pod \S+-0 does not exist \(pods "x" is forbidden: .*hostPort\).* \(for \d+ s\)$/, 3);
        assert.equal(job.exit, undefined, "an event from before the rollout may already be resolved");
        assert.equal((await said()).filter(({ reason }) => reason === "Waiting").length, 1);
        await warn("StatefulSet", cluster.set, "FailedCreate", message, "", 2);
        await ends(/^gave up: pod \S+-0: pods "x" is forbidden: violates PodSecurity .* run pulumi up again\.$/);
    });

    it("when a pod is unschedulable, and fails on a PVC without a StorageClass", async () => {
        await pods.add(0, "new");
        const conditions = [{ type: "PodScheduled", status: "False", reason: "Unschedulable", message: "0/1 nodes" }];
        await pods.status(0, { phase: "Pending", conditions, containerStatuses: [] });
        await begin();
        await warns(/is not Ready \(cannot be scheduled: 0\/1 nodes\)/, 3);
        const claim = {
            apiVersion: "v1",
            kind: "PersistentVolumeClaim",
            metadata: { name: `datadir-${cluster.set}-0`, namespace: cluster.namespace },
            spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
        };
        await environment().api.kubectl(["create", "-f", "-"], JSON.stringify(claim));
        await ends(
            /^gave up: pod \S+-0: PersistentVolumeClaim datadir-\S+-0 names no StorageClass.*Set storageClass to/,
        );
    });

    it("when a mount fails, a member refuses its volume, or an image does not exist", async () => {
        await pods.add(0, "new");
        const uid = await pods.uid(0);
        const name = `${cluster.set}-0`;
        await pods.condition(0, "False", "ContainerCreating", false);
        await warn("Pod", name, "FailedMount", 'MountVolume.SetUp failed for volume "tls": no "tls"', uid);
        await begin();
        await warns(/is not Ready \(MountVolume\.SetUp failed for volume "tls": no "tls"\)/);
        await pods.condition(0, "False", "unready");
        await warn(
            "Pod",
            name,
            "Unhealthy",
            "Readiness probe failed: not ours\nreason-code: refused-other-cluster\n",
            uid,
        );
        await warns(/is not Ready \(REFUSED: its volume holds data of another cluster.*\)/);
        await ends(/^gave up: pod \S+-0: REFUSED: its volume holds data of another cluster/);
        await pods.condition(0, "False", "ErrImagePull", false);
        await warn("Pod", name, "Failed", 'Failed to pull image "etcd:v9": etcd:v9: not found', uid);
        await begin();
        await ends(/^gave up: pod \S+-0: the image of container etcd cannot be pulled: .*etcd:v9: not found/);
    });

    it("and continues without permission to write events", async () => {
        const role = `${cluster.set}-rollout`;
        const { rules } = JSON.parse(await cluster.kubectl("get", "role", role, "-o", "json")) as {
            rules: { resources: string[] }[];
        };
        const before = rules.filter(({ resources: [kind] }) => !["events", "persistentvolumeclaims"].includes(kind!));
        const set = (to: object[]) =>
            cluster.kubectl("patch", "role", role, "--type=merge", "-p", JSON.stringify({ rules: to }));
        await set(before);
        try {
            await begin({ NO_PROGRESS_SECONDS: "8" });
            await cluster.waitFor("the rollout to end", () => job.exit);
            assert.match(
                job.file("state/verdict"),
                /^gave up after 8 s .*waiting: pod \S+-0 does not exist\. No further/,
            );
            assert.equal(job.said.match(/cannot write event: .*forbidden/gi)?.length, 1, job.said);
            assert.deepEqual(await said(), []);
        } finally {
            await set(rules);
        }
    });
});
