// Volume expansion. The rollout, or a pod with a new volume, requests it from a real API server, which refuses if the
// StorageClass does not allow it. The CSI driver is simulated.
import assert from "node:assert/strict";

import { pvcVerbsFor } from "../../components/etcd-cluster/resources/shared/rbac";
import { memberAccess } from "../../components/etcd-cluster/resources/members/rbac";
import { Cluster } from "../support/shell/cluster";
import { environment } from "../support/shell/environment";
import type { FakePod } from "../support/shell/pod";
import { PodObjects } from "../support/shell/pod-objects";
import { VolumeDriver } from "../support/e2e/volume-driver";

describe("volume expansion", () => {
    let cluster: Cluster;
    let driver: VolumeDriver;
    let classes: string[];
    const apply = (object: object) => environment().api.kubectl(["apply", "-f", "-"], JSON.stringify(object));
    const claim = (ordinal: number) => `datadir-${cluster.set}-${ordinal}`;

    /** Creates a bound PVC of the original size. */
    async function createPvc(ordinal: number, storageClassName: string): Promise<void> {
        const name = claim(ordinal);
        await apply({
            apiVersion: "v1",
            kind: "PersistentVolumeClaim",
            metadata: { name, namespace: cluster.namespace },
            spec: {
                accessModes: ["ReadWriteOnce"],
                storageClassName,
                volumeName: `volume-${ordinal}`,
                resources: { requests: { storage: "1Gi" } },
            },
        });
        // No controller runs here to remove the finalizer when the PVC is deleted.
        await cluster.kubectl("patch", "pvc", name, "--type=merge", "-p", '{"metadata":{"finalizers":null}}');
        await driver.tell(name, { phase: "Bound", capacity: { storage: "1Gi" } });
    }

    async function rollOut(env: Record<string, string> = {}): Promise<FakePod> {
        const job = await cluster.addRollout(env);
        await job.create();
        return job;
    }

    const said = (job: FakePod, pattern: RegExp) =>
        cluster.waitFor(`the rollout to say ${pattern}`, () => pattern.test(job.said));

    before(async () => {
        const { cluster: made, pods } = await PodObjects.ofThree("new");
        cluster = made;
        driver = new VolumeDriver((...args) => cluster.kubectl(...args));
        await pods.reset("new", "new", "new");
        classes = ["fixed", "grows"].map((kind) => `${kind}-${cluster.set}`);
        for (const [n, name] of classes.entries()) {
            await apply({
                apiVersion: "storage.k8s.io/v1",
                kind: "StorageClass",
                metadata: { name },
                provisioner: "example.org/played",
                allowVolumeExpansion: n === 1,
            });
        }
        // What `pulumi up` with a larger storageSize does.
        await cluster.kubectl("annotate", "statefulset", cluster.set, "etcd-cluster/storage-size=5Gi");
        const { role } = memberAccess(cluster.componentOptions, pvcVerbsFor("5Gi"));
        await apply({ apiVersion: "rbac.authorization.k8s.io/v1", kind: "Role", ...role });
    });

    after(async () => {
        await environment().api.kubectl(["delete", "storageclass", ...classes]);
        await cluster.destroy();
    });

    it("fails before any PVC has changed if one StorageClass does not allow it", async () => {
        await Promise.all([createPvc(0, classes[1]!), createPvc(1, classes[1]!), createPvc(2, classes[0]!)]);
        const job = await rollOut({ UNREADY_SECONDS: "3" });
        await cluster.waitFor("the rollout to end", () => job.exit);
        assert.equal(job.exit!.code, 1, job.said);
        assert.match(
            job.file("state/verdict"),
            /^gave up: PersistentVolumeClaim datadir-.*-2 cannot be expanded to 5Gi: .*only dynamically provisioned pvc/,
        );
        assert.deepEqual(Object.values(await driver.asked()), ["1Gi", "1Gi", "1Gi"]);
    });

    it("is requested and awaited by the rollout", async () => {
        await cluster.kubectl("delete", "pvc", claim(2));
        await createPvc(2, classes[1]!);
        const job = await rollOut();
        await said(job, /waiting: the volume of datadir-.*-0 is being expanded to 5Gi/);
        assert.deepEqual(Object.values(await driver.asked()), ["5Gi", "5Gi", "5Gi"]);
        await driver.enlarge();
        await cluster.waitFor("the rollout to end", () => job.exit);
        assert.equal(job.exit!.code, 0, job.said);
        assert.match(job.file("state/verdict"), /^all 3 members run revision new/);
    });

    it("is requested by a member with a recreated volume before it joins", async () => {
        const lost = cluster.pod(2);
        await lost.vanish();
        lost.wipeData();
        await cluster.kubectl("delete", "pvc", claim(2));
        await createPvc(2, classes[1]!);
        await lost.create();
        await cluster.saysUnready(lost, /^WAITING to join: the volume of datadir-.*-2 is being expanded to 5Gi/);
        await driver.enlarge();
        await cluster.allReady(2);
        await cluster.settledAt(3);
    });
});
