// The component as a whole: which resources it registers, with which options, and how it treats its arguments.
import assert from "node:assert/strict";

import * as pulumi from "@pulumi/pulumi";

import { EtcdCluster, type EtcdClusterArgs } from "../../components";
import { bundle } from "../../components/etcd-cluster/resources/backup/archiver-bundle";
import { hashOf, scriptsFor } from "../../components/etcd-cluster/resources/shared/scripts";
import { findWorkload, registerCluster } from "../support/unit/component";
import { CONFIGURATIONS } from "../support/unit/configurations";
import { mockEngine, valueOf, warningsDuring, type Answers, type Registered } from "../support/unit/mocks";

/** Sorts the keys of an object at every level. */
const sorted = (value: unknown): unknown =>
    typeof value === "object" && value !== null && !Array.isArray(value)
        ? Object.fromEntries(
              Object.entries(value)
                  .sort()
                  .map(([key, each]) => [key, sorted(each)]),
          )
        : value;

const isKnown = (output: pulumi.Output<unknown>) => (output as unknown as { isKnown: Promise<boolean> }).isKnown;

describe("EtcdCluster", () => {
    it("registers exactly these resources by default", async () => {
        const [, registered] = await registerCluster();
        assert.deepEqual(registered.map(({ type, name }) => `${type} ${name}`).sort(), [
            "etcd:index:EtcdCluster etcd",
            "kubernetes:apps/v1:StatefulSet etcd",
            "kubernetes:batch/v1:Job etcd-restore-template",
            "kubernetes:batch/v1:Job etcd-rollout",
            "kubernetes:core/v1:ConfigMap etcd-certificates",
            "kubernetes:core/v1:ConfigMap etcd-formation",
            "kubernetes:core/v1:ConfigMap etcd-recovery",
            ...[scriptsFor("member"), scriptsFor("job"), bundle()]
                .map((scripts) => `kubernetes:core/v1:ConfigMap etcd-scripts-${hashOf(scripts)}`)
                .sort(),
            "kubernetes:core/v1:Secret etcd-jwt-key",
            "kubernetes:core/v1:Secret etcd-root-password",
            "kubernetes:core/v1:Secret etcd-tls",
            "kubernetes:core/v1:Service etcd-client",
            "kubernetes:core/v1:Service etcd-headless",
            "kubernetes:core/v1:ServiceAccount etcd",
            "kubernetes:core/v1:ServiceAccount etcd-rollout",
            "kubernetes:networking.k8s.io/v1:NetworkPolicy etcd",
            "kubernetes:policy/v1:PodDisruptionBudget etcd",
            "kubernetes:rbac.authorization.k8s.io/v1:Role etcd",
            "kubernetes:rbac.authorization.k8s.io/v1:Role etcd-restore-template",
            "kubernetes:rbac.authorization.k8s.io/v1:Role etcd-rollout",
            "kubernetes:rbac.authorization.k8s.io/v1:RoleBinding etcd",
            "kubernetes:rbac.authorization.k8s.io/v1:RoleBinding etcd-rollout",
            "pulumi:index:Stash etcd-access",
            "pulumi:index:Stash etcd-ca-first-expiry",
            "pulumi:index:Stash etcd-complete",
            "pulumi:index:Stash etcd-default-images",
            "pulumi:index:Stash etcd-first-state",
            "pulumi:index:Stash etcd-knows-first-state",
            "pulumi:index:Stash etcd-rolled-out",
            "pulumi:index:Stash etcd-single-member",
            "pulumi:index:Stash etcd-storage-migration",
            "pulumi:index:Stash etcd-storage-size",
            "pulumi:index:Stash etcd-tls-lifetime",
            "pulumi:index:Stash etcd-token-type",
            "random:index/randomPassword:RandomPassword etcd-jwt-key",
            "random:index/randomPassword:RandomPassword etcd-root-password",
            "random:index/randomString:RandomString etcd-cluster-token",
            "tls:index/certRequest:CertRequest etcd-tls",
            "tls:index/locallySignedCert:LocallySignedCert etcd-tls",
            "tls:index/privateKey:PrivateKey etcd-ca",
            "tls:index/privateKey:PrivateKey etcd-tls",
            "tls:index/selfSignedCert:SelfSignedCert etcd-ca",
        ]);
    });

    it("adds the backup resources without changing the StatefulSet", async () => {
        const [, without] = await registerCluster();
        const [, registered] = await registerCluster({ backup: { schedule: "@daily", volume: "claim" } });
        const names = (all: Registered[]) => all.map(({ type, name }) => `${type} ${name}`);
        assert.deepEqual(
            names(registered)
                .filter((name) => !names(without).includes(name))
                .sort(),
            [
                "kubernetes:apps/v1:Deployment etcd-backup-metrics",
                "kubernetes:batch/v1:CronJob etcd-backup",
                "kubernetes:batch/v1:Job etcd-backup-check",
                "kubernetes:batch/v1:Job etcd-backup-gate",
                "kubernetes:batch/v1:Job etcd-backup-list",
                "kubernetes:batch/v1:Job etcd-backup-survey",
                "kubernetes:batch/v1:Job etcd-backup-volume",
                "kubernetes:batch/v1:Job etcd-before-change",
                "kubernetes:batch/v1:Job etcd-replay-template",
                "kubernetes:core/v1:ConfigMap etcd-backup",
                "kubernetes:core/v1:ServiceAccount etcd-backup",
                "kubernetes:rbac.authorization.k8s.io/v1:Role etcd-backup",
                "kubernetes:rbac.authorization.k8s.io/v1:RoleBinding etcd-backup",
            ],
        );
        const set = (all: Registered[]) => all.find(({ type }) => type.endsWith(":StatefulSet"))!.inputs.spec;
        assert.deepEqual(set(registered), set(without));
    });

    it("schedules defragmentation in UTC, whatever zone the control plane has", async () => {
        const [, registered] = await registerCluster({ defragmentation: "0 3 * * *" });
        const { schedule, timeZone } = registered.find(({ type }) => type.endsWith(":CronJob"))!.inputs.spec as Record<
            string,
            string
        >;
        assert.deepEqual([schedule, timeZone], ["0 3 * * *", "Etc/UTC"]);
    });

    it("adds the defragmentation resources without changing the StatefulSet", async () => {
        const [, without] = await registerCluster();
        const [, registered] = await registerCluster({ defragmentation: "@hourly" });
        const names = (all: Registered[]) => all.map(({ type, name }) => `${type.split(":").at(-1)} ${name}`);
        const extra = names(registered).filter((name) => !names(without).includes(name));
        const added = ["CronJob", "Role", "RoleBinding", "ServiceAccount"].map((type) => `${type} etcd-defrag`);
        assert.deepEqual(extra.sort(), added);
        const set = (all: Registered[]) => all.find(({ type }) => type.endsWith(":StatefulSet"))!.inputs.spec;
        assert.deepEqual(set(registered), set(without));
    });

    it("chains the monitoring resources after the rollout without changing the StatefulSet", async () => {
        const monitored: EtcdClusterArgs = { monitoring: { enabled: true }, monitoringNamespace: "monitoring" };
        const backup = { schedule: "@daily", volume: "claim" };
        const added = (all: Registered[]) =>
            all.filter(({ type, name }) => type.includes(":monitoring.coreos.com/") || name === "etcd-dashboard");
        const [, without] = await registerCluster({ monitoringNamespace: "monitoring", backup });
        const [, registered] = await registerCluster({ ...monitored, backup });
        assert.equal(registered.length, without.length + 4);
        assert.deepEqual(
            added(registered).map(({ type, name, options: { dependsOn } }) => [
                `${type} ${name}`,
                dependsOn.filter((each) => each !== "etcd-formation"),
            ]),
            [
                ["kubernetes:core/v1:ConfigMap etcd-dashboard", ["etcd-rollout"]],
                ["kubernetes:monitoring.coreos.com/v1:PodMonitor etcd-members", ["etcd-dashboard"]],
                // One alert includes the certificates' expiry dates.
                [
                    "kubernetes:monitoring.coreos.com/v1:PrometheusRule etcd-alerts",
                    ["etcd-ca", "etcd-ca-first-expiry", "etcd-members", "etcd-tls"],
                ],
                ["kubernetes:monitoring.coreos.com/v1:PodMonitor etcd-backups", ["etcd-alerts"]],
            ],
        );
        const set = (all: Registered[]) => all.find(({ type }) => type.endsWith(":StatefulSet"))!.inputs.spec;
        assert.deepEqual(set(registered), set(without));
        const off = { ...monitored, monitoring: { enabled: false } };
        assert.deepEqual(added((await registerCluster(off))[1]), []);
    });

    it("creates every object after the cluster-state ConfigMap, and one last resource after every object", async () => {
        const [, registered] = await registerCluster({ backup: { schedule: "@daily", volume: "claim" } });
        const last = registered.find(({ name }) => name === "etcd-complete")!;
        for (const { name, options } of registered.filter(
            (each) => each.type.startsWith("kubernetes:") && each.name !== "etcd-formation",
        )) {
            assert.ok(options.dependsOn.includes("etcd-formation"), name);
            assert.ok(last.options.dependsOn.includes(name), name);
        }
    });

    it("permits a bootstrap only in its first cluster-state ConfigMap, or in a confirmed one", async () => {
        const permit = async (args: EtcdClusterArgs, answers: Answers) => {
            const state = { "kubernetes:core/v1:ConfigMap etcd-formation": { metadata: { uid: "current" } } };
            const [, registered] = await registerCluster({ tls: "off", ...args }, { ...state, ...answers });
            const { metadata } = registered.find(({ name }) => name === "etcd-recovery")!.inputs;
            return (metadata as { annotations: Record<string, string> }).annotations["etcd-cluster/bootstrap-in"];
        };
        assert.equal(await permit({}, { "pulumi:index:Stash etcd-knows-first-state": { output: true } }), "current");
        assert.equal(await permit({}, { "pulumi:index:Stash etcd-knows-first-state": { output: false } }), "none");
        const confirmEmptyCluster = "0b2c6f1e-8d3a-4c57-9e41-7a5d2f90c3b8";
        const recreated = { "pulumi:index:Stash etcd-first-state": { output: "first" } };
        assert.equal(await permit({ confirmEmptyCluster }, recreated), `first ${confirmEmptyCluster}`);
    });

    it("records the immutable settings as its own inputs", async () => {
        const [, registered] = await registerCluster({ storageSelector: { a: "b" } });
        const { inputs } = registered.find(({ type }) => type === "etcd:index:EtcdCluster")!;
        assert.deepEqual(inputs, {
            name: "infra-etcd-cluster",
            namespace: "default",
            storageSize: "1Gi",
            storageSelector: { a: "b" },
            version: "default",
            tls: "generated",
            clusterDomain: "cluster.local",
            marker: "without data of Pulumi",
            claims: "of the claim template is remembered",
            format: 6,
        });
    });

    it("applies protect and retainOnDelete only to resources that ordinary changes do not replace", async () => {
        const [, registered] = await registerCluster({}, {}, false, { protect: true, retainOnDelete: true });
        const protectedOnes = registered.filter(({ options }) => options.protect).map(({ type, name }) => [type, name]);
        assert.deepEqual(protectedOnes.map(([type, name]) => `${type!.split(":").at(-1)} ${name}`).sort(), [
            "ConfigMap etcd-formation",
            "EtcdCluster etcd",
            "RandomPassword etcd-root-password",
            "RandomString etcd-cluster-token",
            "Secret etcd-root-password",
            "Stash etcd-complete",
            "Stash etcd-default-images",
            "Stash etcd-first-state",
            "Stash etcd-knows-first-state",
            "Stash etcd-storage-size",
            "Stash etcd-tls-lifetime",
            "Stash etcd-token-type",
            "StatefulSet etcd",
        ]);
        const job = registered.find(({ type }) => type.endsWith(":Job"))!;
        assert.equal(job.options.retainOnDelete, false);
    });

    it("gives a deadline to every Job that pulumi up waits for", async () => {
        for (const args of Object.values(CONFIGURATIONS)) {
            const [, registered] = await registerCluster(args);
            const awaited = registered.filter(({ inputs }) =>
                JSON.stringify(inputs.metadata ?? "").includes("replaceUnready"),
            );
            assert.ok(awaited.length > 0);
            awaited.forEach(({ name, inputs }) => assert.ok("activeDeadlineSeconds" in (inputs.spec as object), name));
        }
    });

    it("sets parents, hooks, ignored changes and dependencies", async () => {
        const [, registered] = await registerCluster();
        const of = (type: string) => registered.filter((each) => each.type.endsWith(type)).map((each) => each.options);
        const [component] = of("EtcdCluster");
        assert.match(
            component!.beforeCreate.join(),
            /^etcd-kubernetes-cluster(-\d+)?,etcd-new(-\d+)?,etcd-owner(-\d+)?,etcd-kept-volumes(-\d+)?,etcd-new-stack(-\d+)?$/,
        );
        assert.match(
            component!.beforeUpdate.join(),
            /^etcd-frozen(-\d+)?,etcd-kubernetes-cluster(-\d+)?,etcd-history(-\d+)?,etcd-old-members(-\d+)?$/,
        );
        // A second cluster can have the same name under a parent of another type.
        const [, again] = await registerCluster();
        const other = again.find(({ type }) => type.endsWith("EtcdCluster"))!.options;
        assert.notDeepEqual(other.beforeUpdate, component!.beforeUpdate);
        const children = registered.filter(({ type }) => type !== "etcd:index:EtcdCluster");
        assert.ok(children.every(({ options: { parent } }) => parent === "etcd"));
        // The pods own the cluster-state ConfigMap. Pulumi owns the request ConfigMap.
        const ignoredIn = (name: string) =>
            registered.find((each) => each.name === name && each.type.endsWith(":ConfigMap"))!.options.ignoreChanges;
        assert.deepEqual([ignoredIn("etcd-formation"), ignoredIn("etcd-recovery")], [["data", "metadata"], []]);
        for (const random of [...of("RandomPassword"), ...of("RandomString")]) {
            assert.deepEqual(random.ignoreChanges.sort(), [
                "length",
                "lower",
                "numeric",
                "overrideSpecial",
                "special",
                "upper",
            ]);
        }
        const needed = ["etcd-formation", "etcd-headless", "etcd-jwt-key", "etcd-root-password", "etcd-tls"];
        const before = of("StatefulSet")[0]!.dependsOn;
        needed.forEach((name) => assert.ok(before.includes(name), `the StatefulSet does not wait for ${name}`));
        // No load balancer should be created if the prerequisites of the pods fail.
        const clients = registered.find(({ name }) => name === "etcd-client")!.options.dependsOn;
        needed.forEach((name) => assert.ok(clients.includes(name), `the client Service does not wait for ${name}`));
        // ServiceAccount, Role, RoleBinding, NetworkPolicy and PodDisruptionBudget share the name.
        assert.equal(before.filter((name) => name === "etcd").length, 5);
        // The rollout waits for the StatefulSet, the restore's template and its RBAC objects.
        const rollout = findWorkload(registered, "Job").options.dependsOn;
        const access = ["etcd-rollout", "etcd-rollout", "etcd-rollout"];
        assert.deepEqual(rollout, [
            "etcd",
            "etcd-cluster-token",
            "etcd-formation",
            "etcd-recovery",
            "etcd-restore-template",
            "etcd-restore-template",
            ...access,
            "etcd-storage-migration",
            "etcd-storage-size",
        ]);
    });

    it("creates the egress policy before the pods if egress is restricted", async () => {
        const names = (registered: Awaited<ReturnType<typeof registerCluster>>[1]) =>
            registered.filter(({ type }) => type.endsWith(":NetworkPolicy")).map(({ name }) => name);
        const [, open] = await registerCluster();
        assert.deepEqual(names(open), ["etcd"]);
        const [, registered] = await registerCluster({ egress: "restricted" });
        assert.deepEqual(names(registered).sort(), ["etcd", "etcd-egress"]);
        const [set] = registered.filter(({ type }) => type.endsWith(":StatefulSet"));
        assert.ok(set!.options.dependsOn.includes("etcd-egress"));
    });
});

describe("EtcdCluster's arguments", () => {
    const OUTPUT_ARGUMENTS: EtcdClusterArgs[] = [
        {
            namespace: "apps",
            image: "mirror.example/etcd:prod",
            toolboxImage: "mirror.example/busybox:1",
            kubectlImage: "mirror.example/kubectl:1",
            storageClass: "fast",
            clientNamespaces: ["a", "b"],
            monitoringNamespace: "monitoring",
            externalHost: "2001:db8::1",
            clusterDomain: "k8s.example",
            initialClusterToken: "token",
            rootPasswordSecret: "mine",
        },
        { tls: "secret", tlsSecret: "certificates", rootPassword: "from elsewhere" },
        { tls: "cert-manager", tlsIssuer: "ClusterIssuer/a", externalHost: "etcd.example" },
        { rootPassword: "after-7d1", previousRootPassword: "before 7d1" },
    ];

    it("produce the same resources as Outputs and as plain values", async () => {
        for (const args of OUTPUT_ARGUMENTS) {
            const version = "3.6.18";
            const outputs = Object.entries(args).map(([key, value]) => [
                key,
                key === "tls" ? value : pulumi.output(Promise.resolve(value as string)),
            ]);
            const byName = (some: Registered[]) =>
                some.map(({ type, name, inputs }) => `${type} ${name} ${JSON.stringify(sorted(inputs))}`).sort();
            const [plain, registered] = await registerCluster({ version, ...args });
            const [deferred, others] = await registerCluster({ version, ...Object.fromEntries(outputs) });
            assert.deepEqual(byName(others), byName(registered));
            for (const output of [
                "endpoint",
                "endpoints",
                "namespace",
                "rootPasswordSecret",
                "rootPassword",
            ] as const) {
                assert.deepEqual(
                    await valueOf<unknown>(deferred[output]),
                    await valueOf<unknown>(plain[output]),
                    output,
                );
            }
        }
    });

    it("may have an Output in a list, and may be unknown during a preview", async () => {
        const namespaces = { clientNamespaces: ["a", pulumi.output("b")] };
        const [, registered] = await registerCluster(namespaces);
        const policy = registered.find(({ type }) => type.endsWith(":NetworkPolicy"))!;
        assert.match(
            JSON.stringify(policy.inputs),
            /"kubernetes.io\/metadata.name":"a".*"kubernetes.io\/metadata.name":"b"/,
        );
        const unknown = Object.assign(pulumi.output("apps"), { isKnown: Promise.resolve(false) });
        const [cluster, shown] = await registerCluster({ namespace: unknown }, {}, true);
        assert.equal(await isKnown(cluster.endpoint), false);
        const set = shown.find(({ type }) => type.endsWith(":StatefulSet"))!;
        assert.equal((set.inputs.metadata as { name: string }).name, "infra-etcd-cluster");
        const { options } = shown.find(({ type }) => type === "etcd:index:EtcdCluster")!;
        assert.match(
            options.beforeCreate.join(),
            /^etcd-problems(-\d+)?,etcd-kubernetes-cluster(-\d+)?,etcd-new(-\d+)?,etcd-owner(-\d+)?,etcd-kept-volumes(-\d+)?,etcd-new-stack(-\d+)?$/,
        );
        assert.match(
            options.beforeUpdate.join(),
            /^etcd-problems(-\d+)?,etcd-frozen(-\d+)?,etcd-kubernetes-cluster(-\d+)?,etcd-history(-\d+)?,etcd-old-members(-\d+)?$/,
        );
        assert.equal((set.inputs.spec as { replicas: number }).replicas, 3);
    });

    it("cause a warning only if they are probably a mistake", async () => {
        assert.deepEqual(await warningsDuring(() => registerCluster()), []);
        assert.match((await warningsDuring(() => registerCluster({ replicas: 4 }))).join(), /^replicas is 4: /);
    });

    it("are all reported if invalid, and nothing is registered", () => {
        const registered = mockEngine();
        assert.throws(
            () => new EtcdCluster("etcd", { replicas: 0, storageSize: "big" }),
            /2 problems(.|\n)*replicas(.|\n)*storageSize/,
        );
        assert.deepEqual(registered, []);
    });

    it("allow a preview while the generated values are unknown", async () => {
        const [cluster, registered] = await registerCluster({ replicas: 5 }, {}, true);
        assert.equal(await isKnown(cluster.rootPassword), false);
        assert.equal(await isKnown(cluster.initialClusterToken), false);
        assert.equal(registered.length, 44);
        assert.equal((await valueOf(cluster.endpoints)).length, 5);
    });
});
