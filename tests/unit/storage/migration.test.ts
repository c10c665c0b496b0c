/* eslint-disable @typescript-eslint/no-explicit-any -- plain objects, read at any depth */
// What the storage settings register: the PVC template, and the Jobs, order and permissions of a migration.
import assert from "node:assert/strict";

import type { EtcdClusterArgs } from "../../../components";
import { testVolumeName } from "../../../components/etcd-cluster/names";
import { registerCluster, rolloutTrigger, variablesOf } from "../../support/unit/component";
import { statefulSetOf } from "../../support/unit/manifests";
import type { Answers, Registered } from "../../support/unit/mocks";

const NAME = "infra-etcd-cluster";
const TARGET = "2Gi@fast";
const FAST = { storageClass: "fast", storageSize: "2Gi" };
const MIGRATING = { ...FAST, confirmStorageMigration: TARGET };
const TEST_VOLUME = testVolumeName(NAME, TARGET);
const ANNOTATION = { "etcd-cluster/storage-migration": TARGET };

const FIRST_SIZE = { "pulumi:index:Stash etcd-storage-size": { output: "5Gi" } };
const MIGRATED = { ...FIRST_SIZE, "pulumi:index:Stash etcd-storage-migration": { output: FAST } };

const register = async (args: EtcdClusterArgs, answers: Answers = {}) => (await registerCluster(args, answers))[1];

function find(registered: Registered[], kind: string, name: string): Registered & { inputs: any } {
    const found = registered.find((each) => each.type.endsWith(`:${kind}`) && each.name === name);
    assert.ok(found, `no ${kind} ${name}`);
    return found;
}

const setOf = async (args: EtcdClusterArgs, answers: Answers = {}) =>
    find(await register(args, answers), "StatefulSet", "etcd");
function envOf(registered: Registered[], job: string): Record<string, string | undefined> {
    const { env } = find(registered, "Job", job).inputs.spec.template.spec.containers[0];
    return Object.fromEntries(env.map(({ name, value }: any) => [name, value]));
}

describe("the PVC template", () => {
    const template = (storage: string, annotations?: object) => ({
        apiVersion: "v1",
        kind: "PersistentVolumeClaim",
        metadata: { name: "datadir", labels: { "k8s-app": NAME, app: "etcd" }, ...(annotations && { annotations }) },
        spec: { accessModes: ["ReadWriteOnce"], storageClassName: "fast", resources: { requests: { storage } } },
    });
    /** The template, and the size that the volumes are expanded to. */
    async function volumesOf(args: EtcdClusterArgs, answers: Answers) {
        const { metadata, spec } = (await setOf(args, answers)).inputs;
        return [...spec.volumeClaimTemplates, metadata.annotations["etcd-cluster/storage-size"]];
    }

    it("has no annotations and keeps its first size without a migration", async () => {
        const args = { ...FAST, storageSize: "6Gi", pvcLabels: { a: "b" }, pvcAnnotations: { c: "d" } };
        assert.deepEqual(await volumesOf(args, FIRST_SIZE), [template("5Gi"), "6Gi"]);
    });

    it("spells a migrated size as the API server does, so that a refresh shows no difference", async () => {
        const sizes = { "1.5Gi": "1536Mi", "2048Mi": "2Gi", "2000M": "2G", "1073741824": "1073741824" };
        for (const [storageSize, stored] of Object.entries(sizes)) {
            const args = { ...FAST, storageSize, confirmStorageMigration: `${storageSize}@fast` };
            assert.equal((await volumesOf(args, FIRST_SIZE))[0].spec.resources.requests.storage, stored);
        }
    });

    it("names the migration, and stays the same when the confirmation is unset or the volumes grow", async () => {
        const migrated = template("2Gi", ANNOTATION);
        assert.deepEqual(await volumesOf(MIGRATING, FIRST_SIZE), [migrated, undefined]);
        assert.deepEqual(await volumesOf(FAST, MIGRATED), [migrated, undefined]);
        assert.deepEqual(await volumesOf({ ...FAST, storageSize: "3Gi" }, MIGRATED), [migrated, "3Gi"]);
    });
});

describe("a storage migration", () => {
    let during: Registered[];
    let after: Registered[];
    before(async () => {
        const backup = { schedule: "@daily", volume: "backups" };
        during = await register({ ...MIGRATING, backup });
        after = await register({ ...FAST, backup }, MIGRATED);
    });

    it("lets Pulumi delete the StatefulSet first only while it is confirmed", () => {
        const deletesFirst = (registered: Registered[]) =>
            find(registered, "StatefulSet", "etcd").options.deleteBeforeReplace;
        assert.deepEqual([during, after].map(deletesFirst), [true, false]);
    });

    it("lifts the StatefulSet's protection only while it is confirmed", async () => {
        for (const [args, expected] of [
            [MIGRATING, false],
            [FAST, true],
        ] as const) {
            const [, registered] = await registerCluster(args, {}, false, { protect: true });
            assert.equal(find(registered, "StatefulSet", "etcd").options.protect, expected);
        }
    });

    it("takes the backup, tests a volume, orphans the pods, records the target and then replaces the StatefulSet", () => {
        const gate = during.find(({ type, name }) => type.endsWith(":Job") && name.endsWith("gate"))!.name;
        const test = testVolumeName("etcd", TARGET);
        for (const [kind, name, earlier] of [
            ["Job", test, gate],
            ["Job", "etcd-storage", test],
            ["Job", test, "etcd-volumes"],
            ["Stash", "etcd-storage-migration", "etcd-storage"],
            ["StatefulSet", "etcd", "etcd-storage"],
            ["StatefulSet", "etcd", "etcd-storage-migration"],
        ] as const) {
            assert.ok(find(during, kind, name).options.dependsOn.includes(earlier), `${name} after ${earlier}`);
        }
        assert.deepEqual(find(during, "Stash", "etcd-storage-migration").inputs.input, {
            ...FAST,
            storageSelector: {},
        });
        assert.equal(envOf(during, gate).STORAGE_MIGRATION, TARGET);
    });

    it("tests a PVC with the spec of the new template", () => {
        const test = testVolumeName("etcd", TARGET);
        const { metadata, spec } = find(during, "PersistentVolumeClaim", test).inputs;
        assert.equal(metadata.name, TEST_VOLUME);
        assert.deepEqual(spec, find(during, "StatefulSet", "etcd").inputs.spec.volumeClaimTemplates[0].spec);
        const pod = find(during, "Job", test).inputs.spec.template.spec;
        assert.deepEqual(pod.volumes.at(-1).persistentVolumeClaim, { claimName: TEST_VOLUME });
        assert.equal(pod.automountServiceAccountToken, false);
    });

    it("gives the check and the rollout the target and its limits", () => {
        for (const job of ["etcd-storage", "etcd-rollout"]) {
            const env = envOf(during, job);
            assert.deepEqual(
                [env.STORAGE_MIGRATION, env.TEST_VOLUME, env.NEW_VOLUME_BYTES, env.NEW_QUOTA_BYTES],
                [TARGET, TEST_VOLUME, String(2 ** 31), variablesOf(during, "StatefulSet").ETCD_QUOTA_BACKEND_BYTES],
            );
        }
        assert.equal(envOf(after, "etcd-rollout").STORAGE_MIGRATION, undefined);
    });

    it("restarts no member when the confirmation is unset", () => {
        const podOf = (registered: Registered[]) => find(registered, "StatefulSet", "etcd").inputs.spec.template;
        assert.deepEqual(podOf(after), podOf(during));
    });

    const rulesOf = (registered: Registered[], kind: string, name: string): string[] =>
        find(registered, kind, name).inputs.rules.map(
            ({ verbs, resources, resourceNames }: any) => `${verbs} ${resources} ${resourceNames ?? "*"}`,
        );

    it("lets the check delete only this StatefulSet", () => {
        assert.deepEqual(rulesOf(during, "Role", "etcd-storage"), [
            `get,delete statefulsets ${NAME}`,
            `get,patch configmaps ${NAME}-formation`,
            `get jobs ${TEST_VOLUME}`,
            "list,create,update events *",
        ]);
    });

    it("lets the rollout delete the members' PVCs and patch PersistentVolumes, only while it is confirmed", () => {
        const pvcs = Array.from({ length: 9 }, (_, ordinal) => `datadir-${NAME}-${ordinal}`);
        assert.deepEqual(rulesOf(during, "Role", "etcd-rollout"), [
            ...rulesOf(after, "Role", "etcd-rollout"),
            `get persistentvolumeclaims ${TEST_VOLUME}`,
            `delete persistentvolumeclaims ${pvcs}`,
        ]);
        assert.deepEqual(rulesOf(during, "ClusterRole", "etcd-volumes"), ["get,patch persistentvolumes *"]);
        const { roleRef, subjects } = find(during, "ClusterRoleBinding", "etcd-volumes").inputs;
        assert.equal(roleRef.name, `etcd-cluster:default:${NAME}-rollout`);
        assert.deepEqual(subjects, [{ kind: "ServiceAccount", name: `${NAME}-rollout`, namespace: "default" }]);
        assert.deepEqual(
            after.filter(({ type, name }) => /:ClusterRole/.test(type) || name === "etcd-storage"),
            [],
        );
    });
});

describe("deletePvcsOnDestroy", () => {
    it("deletes the PVCs with the StatefulSet, but not on a scale-down or during a migration", () => {
        const policy = (args: EtcdClusterArgs) => statefulSetOf(args).spec.persistentVolumeClaimRetentionPolicy;
        const retained = { whenDeleted: "Retain", whenScaled: "Retain" };
        assert.deepEqual(policy({}), retained);
        assert.deepEqual(policy({ deletePvcsOnDestroy: true }), { ...retained, whenDeleted: "Delete" });
        assert.deepEqual(policy({ deletePvcsOnDestroy: true, ...MIGRATING }), retained);
    });
});

describe("pvcLabels and pvcAnnotations", () => {
    const metadata = { pvcLabels: { team: "a" }, pvcAnnotations: { note: '$(HOME) "b"' } };

    it("reach the rollout as JSON fields, and leave the StatefulSet unchanged", async () => {
        const encoded = envOf(await register(metadata), "etcd-rollout").PVC_METADATA!;
        assert.deepEqual(JSON.parse(`{${Buffer.from(encoded, "base64")}"name":"pvc"}`), {
            labels: metadata.pvcLabels,
            annotations: metadata.pvcAnnotations,
            name: "pvc",
        });
        assert.deepEqual((await setOf(metadata)).inputs, (await setOf({})).inputs);
    });

    it("rerun the rollout when they change", async () => {
        const hashes = new Set<string | undefined>();
        const entry: Record<string, string> = { a: "b" };
        for (const args of [{}, { pvcLabels: {} }, { pvcLabels: entry }, { pvcAnnotations: entry }]) {
            hashes.add(await rolloutTrigger(args));
        }
        assert.equal(hashes.size, 3);
    });
});

describe("restartTrigger", () => {
    it("changes only an annotation of the pod template", () => {
        const expected = statefulSetOf();
        expected.spec.template.metadata.annotations["etcd-cluster/restart-trigger"] = "today";
        assert.deepEqual(statefulSetOf({ restartTrigger: "today" }), expected);
    });
});
