// The pods that use the backup store, as the engine receives them: identity, permissions, mounts, work space and order.
import assert from "node:assert/strict";
import { spawnSync } from "child_process";

import type { EtcdClusterArgs } from "../../../components";
import type { EtcdBackup } from "../../../components/etcd-cluster/settings/types/backup";
import { registerCluster } from "../../support/unit/component";
import { ROLLBACK } from "../../support/unit/configurations";
import type { Registered } from "../../support/unit/mocks";

/* eslint-disable @typescript-eslint/no-explicit-any -- plain objects, read at any depth */
type Store = Omit<EtcdBackup, "schedule">;

const KEYS = { s3: { bucket: "bucket", region: "eu-west-1", secret: "store-keys" } };
const KEYLESS = { s3: { bucket: "bucket", region: "eu-west-1" } };
const AZURE = { container: "backups", account: "acme" };
const VOLUME = { volume: "claim" };
const ROLE = { "eks.amazonaws.com/role-arn": "arn:aws:iam::123456789012:role/etcd" };

/** The pods that run rclone, by their resource's name without "etcd-". A volume adds "backup-volume". */
const STORE_PODS = [
    "backup",
    "backup-check",
    "backup-list",
    "backup-survey",
    "before-change",
    "replay-template",
    "restore",
];

const mapValues = <T>(object: Record<string, any>, change: (value: any) => T) =>
    Object.fromEntries(Object.entries(object).map(([key, value]) => [key, change(value)]));
const containersOf = ({ spec }: any): any[] => [...spec.initContainers, ...spec.containers];
const variablesOf = ({ env }: any) => Object.fromEntries(env.map(({ name, value }: any) => [name, value]));

/** A stack with a confirmed rollback, which has every kind of backup pod. */
async function stack(store: Store, args: EtcdClusterArgs = {}) {
    const backup = { schedule: "@daily", ...store };
    const [, registered] = await registerCluster({ name: "db", ...ROLLBACK, backup, ...args });
    const short = ({ name }: Registered) => name.replace(/^etcd-/, "");
    const all = (kind: string): Record<string, any> =>
        Object.fromEntries(
            registered.filter(({ type }) => type.endsWith(`:${kind}`)).map((each) => [short(each), each]),
        );
    const inputs = (kind: string) => mapValues(all(kind), (each) => each.inputs);
    const pods: Record<string, any> = {
        ...mapValues(inputs("Job"), ({ spec }) => spec.template),
        ...mapValues(inputs("Deployment"), ({ spec }) => spec.template),
        ...mapValues(inputs("CronJob"), ({ spec }) => spec.jobTemplate.spec.template),
    };
    delete pods.rollout;
    return {
        all,
        inputs,
        pods,
        podsWith: (has: (pod: any) => unknown) =>
            Object.keys(pods)
                .filter((name) => has(pods[name]))
                .sort(),
        accounts: mapValues(pods, ({ spec }) => spec.serviceAccountName),
        subjects: (role: string) => inputs("RoleBinding")[role].subjects.map(({ name }: any) => name),
        /** The objects that the Role may patch. */
        patches: (role: string) =>
            inputs("Role")
                [role].rules.filter(({ verbs }: any) => verbs.includes("patch"))
                .flatMap(({ resources, resourceNames }: any) =>
                    resourceNames.map((name: string) => `${resources}/${name}`),
                )
                .sort(),
    };
}

describe("the ServiceAccounts of backup pods", () => {
    const accounts = (backup: string, restore: string, metrics: string) => ({
        ...Object.fromEntries([...STORE_PODS, "backup-gate"].map((pod) => [pod, backup])),
        restore,
        "restore-template": restore === backup ? backup : "db-restore-now",
        "replay-template": restore === backup ? backup : "db-restore-now",
        "backup-metrics": metrics,
    });

    it("are separate for backups and restores if the store has keys", async () => {
        const built = await stack(KEYS);
        assert.deepEqual(built.accounts, accounts("db-backup", "db-restore", "db-backup"));
        assert.deepEqual([built.subjects("backup"), built.subjects("restore")], [["db-backup"], ["db-restore"]]);
        assert.equal(built.inputs("ServiceAccount").restore.metadata.name, "db-restore");
    });

    it("are one account if it may have a cloud identity, which the metrics pod does not get", async () => {
        for (const store of [KEYLESS, { ...KEYS, serviceAccountAnnotations: ROLE }, { gcs: { bucket: "bucket" } }]) {
            const built = await stack(store);
            assert.deepEqual(built.accounts, accounts("db-backup", "db-backup", "db"));
            assert.deepEqual(built.subjects("restore"), ["db-backup"]);
            assert.equal(built.inputs("ServiceAccount").restore, undefined);
            assert.equal(built.pods["backup-metrics"].spec.automountServiceAccountToken, false);
        }
    });

    it("have serviceAccountAnnotations on the backup account alone", async () => {
        const { inputs } = await stack({ ...KEYLESS, serviceAccountAnnotations: ROLE });
        const annotations = mapValues(inputs("ServiceAccount"), ({ metadata }) => metadata.annotations);
        assert.deepEqual(annotations, { etcd: undefined, rollout: undefined, backup: ROLE });
    });

    it("are the one that serviceAccountName names, which gets both Roles, except for the gate", async () => {
        for (const name of ["mine", "db-restore"]) {
            const built = await stack({ ...KEYLESS, serviceAccountName: name });
            assert.deepEqual(built.accounts, { ...accounts(name, name, "db"), "backup-gate": "db-backup" });
            assert.deepEqual([built.subjects("backup"), built.subjects("restore")], [["db-backup", name], [name]]);
            assert.deepEqual(Object.keys(built.inputs("ServiceAccount")).sort(), ["backup", "etcd", "rollout"]);
        }
    });

    it("get Azure Workload Identity's label only on the pods that use the store without keys", async () => {
        const labelled = async (store: Store) =>
            (await stack(store)).podsWith(({ metadata }) => metadata.labels["azure.workload.identity/use"] === "true");
        assert.deepEqual(await labelled({ azure: AZURE }), STORE_PODS);
        assert.deepEqual(await labelled({ azure: { ...AZURE, secret: "ca" }, serviceAccountName: "mine" }), STORE_PODS);
        assert.deepEqual(await labelled({ azure: { ...AZURE, secret: "keys" } }), []);
        assert.deepEqual(await labelled(KEYLESS), []);
    });
});

describe("the Roles of backup pods", () => {
    it("let backups patch their results and the Jobs that they resume", async () => {
        const patches = async (store: Store) => (await stack(store)).patches("backup");
        const always = ["configmaps/db-backup", "jobs/db-backup-survey"];
        assert.deepEqual(await patches(KEYS), [...always, "jobs/db-before-change"]);
        assert.deepEqual(await patches(VOLUME), [...always, "jobs/db-backup-volume", "jobs/db-before-change"]);
        assert.deepEqual(await patches({ ...KEYS, beforeChange: "off" }), [...always]);
    });

    it("let a restore patch no other Job, and not the backup results", async () =>
        assert.deepEqual((await stack(KEYS)).patches("restore"), [
            "configmaps/db-formation",
            "jobs/db-restore",
            "persistentvolumeclaims/datadir-db-1",
        ]));

    it("give no access to Secrets, and name every object except events and revisions", async () => {
        const roles = (await stack(VOLUME)).inputs("Role");
        for (const { resources, resourceNames } of [...roles.backup.rules, ...roles.restore.rules]) {
            assert.ok(!resources.includes("secrets"));
            assert.ok(
                /^(events|controllerrevisions)$/.test(resources.join()) || resourceNames?.length > 0,
                resources.join(),
            );
        }
    });
});

describe("the volumes of backup pods", () => {
    it("give each container either the store's Secrets or etcd's, and most containers neither", async () => {
        const { pods } = await stack({ ...KEYS, encryptionKeySecret: "my-key" });
        const secrets = mapValues(pods, (pod) => {
            const secretOf = ({ name }: any) => pod.spec.volumes.find((each: any) => each.name === name).secret;
            const entries = containersOf(pod).map(({ name, volumeMounts }) => [
                name,
                volumeMounts.flatMap((mount: any) => secretOf(mount)?.secretName ?? []),
            ]);
            return Object.fromEntries(entries.filter(([, names]) => names.length > 0));
        });
        const store = ["store-keys", "my-key"];
        const etcd = ["db-root-password", "db-tls"];
        const backup = { save: etcd, copy: store, verify: etcd, publish: store };
        assert.deepEqual(secrets, {
            backup,
            "before-change": backup,
            "restore-template": { place: etcd },
            "replay-template": { place: etcd, courier: store },
            "backup-check": { "check-store": store },
            "backup-list": { courier: store },
            "backup-survey": { courier: store },
            restore: { place: etcd, courier: store },
            "backup-gate": {},
            "backup-metrics": {},
        });
        assert.equal(pods["backup-list"].spec.automountServiceAccountToken, false);
    });

    it("do not keep a pod from starting if a Secret of the store is missing", async () => {
        const { pods } = await stack({ ...KEYS, encryptionKeySecret: "my-key" });
        const secrets = pods["backup-check"].spec.volumes.flatMap(({ secret }: any) => secret ?? []);
        assert.deepEqual(secrets, [
            { secretName: "store-keys", defaultMode: 0o440, optional: true },
            { secretName: "my-key", defaultMode: 0o440, optional: true },
        ]);
    });

    const mountsClaim = ({ spec }: any) => spec.volumes.some((each: any) => each.persistentVolumeClaim);
    const hasFsGroup = ({ spec }: any) => spec.securityContext.fsGroup !== undefined;

    it("have no fsGroup with backup.volume, except in the Job for an empty volume", async () => {
        const { pods, podsWith, inputs } = await stack({ ...VOLUME, encryptionKeySecret: "my-key" });
        assert.deepEqual(podsWith(mountsClaim), [...STORE_PODS, "backup-volume"].sort());
        assert.deepEqual(
            podsWith((pod) => mountsClaim(pod) && hasFsGroup(pod)),
            ["backup-volume"],
        );
        const { suspend, completions } = inputs("Job")["backup-volume"].spec;
        assert.deepEqual([suspend, completions], [true, 1000]);
        assert.equal(variablesOf(pods["backup-check"].spec.containers[0]).VOLUME_JOB, "db-backup-volume");
        for (const name of STORE_PODS) {
            const { securityContext, volumes } = pods[name].spec;
            assert.deepEqual(securityContext, {
                ...{ runAsNonRoot: true, runAsUser: 65532, runAsGroup: 65532 },
                seccompProfile: { type: "RuntimeDefault" },
            });
            // Without fsGroup, a Secret's files belong to root.
            const modes = new Set(volumes.flatMap(({ secret }: any) => secret?.defaultMode ?? []));
            assert.deepEqual([...modes], [0o444], name);
        }
    });

    it("get the fsGroup of pod.securityContext as a supplemental group", async () => {
        const pod = { securityContext: { fsGroup: 2000, supplementalGroups: [7] } };
        const { pods, podsWith } = await stack(VOLUME, { pod });
        assert.deepEqual(
            podsWith((each) => mountsClaim(each) && hasFsGroup(each)),
            ["backup-volume"],
        );
        assert.equal(pods["backup-volume"].spec.securityContext.fsGroup, 2000);
        assert.deepEqual(pods.backup.spec.securityContext.supplementalGroups, [7, 2000]);
    });

    it("keep fsGroup with a bucket, and leave groups to a platform that assigns them", async () => {
        const bucket = await stack(KEYS);
        assert.deepEqual(bucket.podsWith(hasFsGroup), Object.keys(bucket.pods).sort());
        assert.equal(bucket.pods["backup-volume"], undefined);
        const platform = await stack(VOLUME, { podSecurity: "platform" });
        assert.deepEqual(platform.podsWith(hasFsGroup), []);
        assert.equal(platform.pods["backup-volume"], undefined);
    });
});

describe("the ephemeral storage of backup pods", () => {
    /** "POD CONTAINER SIZE" for each container that has such a request or limit. */
    async function sizes(store: Store, args: EtcdClusterArgs = {}, kind = "requests"): Promise<string[]> {
        const { pods } = await stack({ ...KEYS, ...store }, args);
        const lines = Object.entries(pods).flatMap(([name, pod]) =>
            containersOf(pod).map((each) => `${name} ${each.name} ${each.resources[kind]["ephemeral-storage"]}`),
        );
        return lines.filter((line) => !line.endsWith("undefined")).sort();
    }
    const each = (size: string) =>
        ["backup save", "before-change save", "replay-template place", "restore place", "restore-template place"].map(
            (at) => `${at} ${size}`,
        );

    it("is requested once per pod that holds a snapshot: twice the quota plus 256Mi", async () => {
        assert.deepEqual(await sizes({}), each("768Mi"));
        assert.deepEqual(await sizes({}, { storageSize: "8Gi", quotaBackendBytes: "1Gi" }), each("2304Mi"));
    });

    it("follows ephemeralStorage, where 0 requests none", async () => {
        assert.deepEqual(await sizes({ ephemeralStorage: "5Gi" }), each("5Gi"));
        assert.deepEqual(await sizes({ ephemeralStorage: "0" }), []);
    });

    it("is never limited to less than the request", async () => {
        const limits = async (limit: string) => {
            const all = await sizes({}, { helperResources: { limits: { "ephemeral-storage": limit } } }, "limits");
            return all.filter((line) => / (save|place) /.test(line));
        };
        assert.deepEqual(await sizes({}, {}, "limits"), []);
        assert.deepEqual(await limits("100Mi"), each("768Mi"));
        assert.deepEqual(await limits("2Gi"), each("2Gi"));
    });
});

describe("a confirmed rollback", () => {
    it("passes the confirmation to the restore, and lets the pod take the safety backup", async () => {
        const [place] = (await stack(KEYS)).pods.restore.spec.containers.map(variablesOf);
        assert.deepEqual(
            [place.CONFIRMATION, place.SAFETY_STORE, place.SAFETY_RESULTS, place.SOURCE, place.STACK],
            [ROLLBACK.confirmRollback, "yes", "db-backup", "backup:latest", "etcd/test"],
        );
    });

    it("gives the restore of a file the store only if it is confirmed for a serving cluster", async () => {
        const hasCourier = async (confirmRollback?: string) => {
            const { pods } = await stack(KEYS, { recoverSnapshot: "snapshot.db", confirmRollback });
            return containersOf(pods.restore).some(({ name }) => name === "courier");
        };
        assert.deepEqual([await hasCourier(), await hasCourier(ROLLBACK.confirmRollback)], [false, true]);
        assert.equal(await hasCourier(ROLLBACK.confirmRollback.replace("@", "@member-")), false);
    });
});

describe("the order of backup resources", () => {
    /** The Jobs and the StatefulSet that a resource waits for, directly or through others. */
    async function order(store: Store) {
        const { all } = await stack(store, { defragmentation: "@daily" });
        const steps = [...Object.values(all("Job")), ...Object.values(all("StatefulSet"))] as Registered[];
        // The mocks record only names, and other resources share the names "etcd", "etcd-rollout" and "etcd-restore".
        const before = ({ name: own, options }: Registered, seen = new Set([own])): string[] =>
            steps
                .filter(({ name }) => name !== "etcd" && options.dependsOn.includes(name))
                .flatMap((step) => (seen.has(step.name) ? [] : [step.name, ...before(step, seen.add(step.name))]));
        const waitsFor = (kind: string, name: string) =>
            before(all(kind)[name])
                .map((each) => each.replace(/^etcd-/, ""))
                .sort();
        return { all, waitsFor };
    }

    /** What a rollout that refuses to start empty must leave, and the restore that it follows. */
    const BEFORE_ROLLOUT = ["backup-list", "backup-survey", "replay-template", "restore", "restore-template"];
    const rollout = [...BEFORE_ROLLOUT, "rollout"].sort();

    it("checks the store after the rollout, and changes the CronJobs only after those", async () => {
        const { waitsFor } = await order(KEYS);
        assert.deepEqual(waitsFor("Job", "backup-check"), rollout);
        assert.deepEqual(waitsFor("CronJob", "backup"), ["backup-check", ...rollout]);
        assert.deepEqual(waitsFor("CronJob", "defrag"), rollout);
    });

    it("lets neither the members nor the list of backups wait for the check", async () => {
        const { waitsFor } = await order(VOLUME);
        assert.deepEqual(waitsFor("StatefulSet", "etcd"), ["backup-gate", "backup-volume", "before-change"]);
        assert.deepEqual(waitsFor("Job", "rollout"), [...BEFORE_ROLLOUT, "backup-volume"].sort());
        assert.deepEqual(waitsFor("Job", "backup-list"), ["backup-volume"]);
        assert.ok(waitsFor("Job", "backup-check").includes("backup-volume"));
    });

    it("has no check with check: off, and the CronJob still waits for the rollout", async () => {
        const { all, waitsFor } = await order({ ...KEYS, check: "off" });
        assert.equal(all("Job")["backup-check"], undefined);
        assert.deepEqual(waitsFor("CronJob", "backup"), rollout);
    });

    it("checks that the Node.js image is new enough", async () => {
        const { spec } = (await stack({ ...KEYS, nodeImage: "mirror/node:22" })).inputs("Job")["backup-check"];
        const { image, command } = spec.template.spec.containers[0];
        assert.equal(image, "mirror/node:22");
        const runOn = (version: string) => {
            const pretend = `Object.defineProperty(process.versions, "node", { value: "${version}" });`;
            return spawnSync(process.execPath, ["-e", pretend + command[3]], { encoding: "utf8" });
        };
        assert.deepEqual([runOn("26.0.0").status, runOn("22.24.0").status], [0, 1]);
        assert.match(runOn("22.24.0").stderr, /backup\.nodeImage has Node\.js .* Unset it/);
    });

    it("repeats the check when the store changes or the last check failed, but not for a new schedule", async () => {
        const check = async (store: Partial<EtcdBackup>) =>
            (await stack({ ...KEYS, ...store })).inputs("Job")["backup-check"];
        const first = await check({});
        assert.equal(first.metadata.annotations["pulumi.com/replaceUnready"], "true");
        assert.deepEqual((await check({ schedule: "@hourly", keep: { last: 1 } })).spec, first.spec);
        const changes: Store[] = [
            { s3: { ...KEYS.s3, secret: "other" } },
            { s3: { ...KEYS.s3, bucket: "other" } },
            { proxy: "http://proxy:3128" },
            { encryptionKeySecret: "my-key" },
            { retention: "bucket" },
            { serviceAccountName: "mine" },
        ];
        for (const change of changes) {
            assert.notDeepEqual((await check(change)).spec, first.spec, JSON.stringify(change));
        }
        const withRole = (arn: string) => check({ serviceAccountAnnotations: { "eks.amazonaws.com/role-arn": arn } });
        assert.notDeepEqual((await withRole("a")).spec, (await withRole("b")).spec, "another role is not checked");
    });
});
