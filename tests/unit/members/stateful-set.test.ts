/* eslint-disable @typescript-eslint/no-explicit-any -- plain objects, read at any depth */
// The StatefulSet and its pod template. The defaults are pinned once; the other tests check differences from them.
import assert from "node:assert/strict";
import { execFileSync } from "child_process";
import * as fs from "fs";
import * as path from "path";

import type { EtcdClusterArgs } from "../../../components";
import { rolloutJob } from "../../../components/etcd-cluster/resources/rollout/job";
import { hashOf, scriptsConfigMap, scriptsFor } from "../../../components/etcd-cluster/resources/shared/scripts";
import { problemsOf } from "../../../components/etcd-cluster/settings/validation/validate";
import { assertSelects, containerOf, LABELS, podOf, statefulSetOf } from "../../support/unit/manifests";
import { optionsOf } from "../../support/unit/options";

const SCRIPTS = path.join(__dirname, "../../../components/etcd-cluster/scripts");

describe("the StatefulSet", () => {
    it("keeps its immutable fields", () => {
        const { metadata, spec } = statefulSetOf();
        assert.equal(metadata.name, "infra-etcd-cluster");
        assert.equal(metadata.namespace, "default");
        assert.deepEqual(metadata.annotations, {
            "pulumi.com/patchForce": "true",
            "pulumi.com/waitFor": "jsonpath={.status.observedGeneration}",
        });
        assert.deepEqual(spec.updateStrategy, { type: "OnDelete" });
        assert.deepEqual(spec.selector, { matchLabels: LABELS });
        assertSelects(LABELS, spec.template.metadata.labels);
        assert.equal(spec.serviceName, "infra-etcd-cluster");
        assert.equal(spec.podManagementPolicy, "Parallel");
        assert.deepEqual(spec.persistentVolumeClaimRetentionPolicy, { whenDeleted: "Retain", whenScaled: "Retain" });
        assert.deepEqual(spec.volumeClaimTemplates, [
            {
                apiVersion: "v1",
                kind: "PersistentVolumeClaim",
                metadata: { name: "datadir", labels: LABELS },
                spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
            },
        ]);
    });

    it("has a pod template that depends on neither the replica count nor the bootstrap size", () => {
        const one = JSON.stringify(statefulSetOf({ replicas: 1 }).spec.template);
        for (const replicas of [2, 3, 5, 9]) {
            const other = statefulSetOf({ replicas, initialClusterSize: replicas, clientServiceType: "NodePort" });
            assert.equal(other.spec.replicas, replicas);
            assert.equal(JSON.stringify(other.spec.template), one);
        }
    });

    it("meets the restricted Pod Security Standard", () => {
        assert.deepEqual(podOf().securityContext, {
            runAsNonRoot: true,
            runAsUser: 65532,
            runAsGroup: 65532,
            fsGroup: 65532,
            fsGroupChangePolicy: "OnRootMismatch",
            seccompProfile: { type: "RuntimeDefault" },
        });
        for (const container of [...podOf().initContainers, ...podOf().containers]) {
            assert.deepEqual(container.securityContext, {
                allowPrivilegeEscalation: false,
                capabilities: { drop: ["ALL"] },
                readOnlyRootFilesystem: true,
            });
        }
        assert.equal(podOf().enableServiceLinks, false);
    });

    it("mounts the certificates unless TLS is off", () => {
        assert.doesNotMatch(JSON.stringify(podOf({ tls: "off" })), /tls/i);
        for (const [args, secretName] of [
            [{}, "infra-etcd-cluster-tls"],
            [{ tlsCaGenerations: [2, 1] }, "infra-etcd-cluster-tls-2-1"],
            [{ tls: "cert-manager" }, "infra-etcd-cluster-tls"],
            [{ tls: "cert-manager", tlsIssuer: "ClusterIssuer/ca", tlsClientAuth: true }, "infra-etcd-cluster-tls"],
            [{ tls: "secret", tlsSecret: "mine", tlsClientAuth: true }, "mine"],
        ] as [EtcdClusterArgs, string][]) {
            const job = rolloutJob(optionsOf(args), "token", { generation: 1 }) as any;
            const member = podOf(args);
            for (const spec of [member, job.spec.template.spec]) {
                const [container] = spec.containers;
                const mount = container.volumeMounts.find(({ name }: any) => name === "tls");
                assert.deepEqual(mount, { name: "tls", mountPath: "/secrets/tls", readOnly: true });
                const volume = spec.volumes.find(({ name }: any) => name === "tls");
                // The rollout starts without the Secret, so that it can report why cert-manager has not issued it.
                const optional = args.tls === "cert-manager" && spec !== member && { optional: true };
                assert.deepEqual(volume, { name: "tls", secret: { secretName, defaultMode: 0o440, ...optional } });
                const variables = Object.fromEntries(container.env.map(({ name, value }: any) => [name, value]));
                assert.equal(variables.TLS_DIR, "/secrets/tls");
                assert.equal(variables.TLS_CLIENT_AUTH, args.tlsClientAuth ? "yes" : undefined);
            }
        }
    });

    it("ships every member script byte for byte, in an immutable ConfigMap", () => {
        const { metadata, immutable, binaryData } = scriptsConfigMap(optionsOf({}), scriptsFor("member")) as any;
        const files = fs
            .readdirSync(SCRIPTS, { recursive: true, encoding: "utf8" })
            .filter((file) => /\.sh$/.test(file) && !/^(backup|defrag|job|migration|replace|rollout)\//.test(file));
        assert.ok(files.includes("member/start.sh"));
        assert.equal(immutable, true);
        const { projected } = podOf().volumes.find(({ name }: { name: string }) => name === "packed-scripts");
        assert.deepEqual(projected.sources, [{ configMap: { name: metadata.name } }]);
        const input = Buffer.from(Object.values<string>(binaryData)[0]!, "base64");
        const tar = (...args: string[]) => execFileSync("tar", args, { input, encoding: "utf8" });
        assert.deepEqual(tar("-tzf", "-").trim().split("\n"), [...files.sort(), "bin/etcdctl"]);
        const contents = [...files, "etcdctl.sh"].map((file) => fs.readFileSync(path.join(SCRIPTS, file), "utf8"));
        assert.equal(tar("-xzOf", "-"), contents.join(""));
        assert.doesNotMatch(
            JSON.stringify(statefulSetOf().spec.template.metadata),
            /#!/,
            "the pod template contains a script",
        );
    });

    it("names the scripts ConfigMap after its content", () => {
        const scripts = scriptsFor("member");
        assert.match((scriptsConfigMap(optionsOf({}), scripts) as any).metadata.name, /-scripts-[0-9a-f]{10}$/);
        assert.equal(hashOf({ ...scripts }), hashOf(scripts));
        assert.notEqual(hashOf({ ...scripts, "member/start.sh": `${scripts["member/start.sh"]}\n` }), hashOf(scripts));
        assert.notEqual(hashOf({ "a.sh": "x" }), hashOf({ "b.sh": "x" }));
    });

    it("sets the etcd container's environment, probes and ports", () => {
        const { env, command, ports, lifecycle, readinessProbe, livenessProbe } = containerOf();
        assert.deepEqual(
            env.map(({ name, value, valueFrom }: any) => [
                name,
                value ?? valueFrom.fieldRef?.fieldPath ?? valueFrom.resourceFieldRef.resource,
            ]),
            [
                ["POD_NAME", "metadata.name"],
                ["POD_NAMESPACE", "metadata.namespace"],
                ["SET_NAME", "infra-etcd-cluster"],
                ["SERVICE_NAME", "infra-etcd-cluster"],
                ["CLUSTER_DOMAIN", "cluster.local"],
                ["CLUSTER_STATE_NAME", "infra-etcd-cluster-formation"],
                ["REQUEST_NAME", "infra-etcd-cluster-recovery"],
                ["INITIAL_CLUSTER_TOKEN", "token"],
                ["PATH", "/scripts/bin:/toolbox:/usr/local/bin:/usr/local/sbin:/usr/bin:/usr/sbin:/bin:/sbin"],
                ["HOME", "/state"],
                ["RESTORE_OVERHEAD_KB", "147456"],
                ["MIGRATION_SNAPSHOT", "migrate-from.db"],
                ["TLS_DIR", "/secrets/tls"],
                ["MEMORY_LIMIT_MIB", "limits.memory"],
                // etcd reads ETCD_ variables as flags and logs their values. Only these may have that prefix.
                ["ETCD_QUOTA_BACKEND_BYTES", "268435456"],
                ["ETCD_AUTO_COMPACTION_MODE", "periodic"],
                ["ETCD_AUTO_COMPACTION_RETENTION", "1h"],
                ["ETCD_AUTH_TOKEN", "simple"],
                ["ETCD_AUTH_TOKEN_TTL", "86400"],
                ["COMPARE_AT_START", "ETCD_FEATURE_GATES=CompactHashCheck=true,InitialCorruptCheck="],
                ["ETCD_MAX_WALS", "2"],
                ["ETCD_SNAPSHOT_CATCHUP_ENTRIES", "173"],
                ["ETCD_SNAPSHOT_COUNT", "100"],
                ["GOMEMLIMIT", "1152MiB"],
            ],
        );
        const old = containerOf({ enableV2: true, version: "3.5.37" }).env.map(({ name }: any) => name);
        assert.ok(old.includes("ETCD_ENABLE_V2"));
        assert.deepEqual(command, ["/toolbox/sh", "/scripts/member/start.sh"]);
        assert.deepEqual(lifecycle.preStop.exec.command, ["/toolbox/sh", "/scripts/member/pre-stop.sh"]);
        assert.deepEqual(readinessProbe.exec.command, ["/toolbox/sh", "/scripts/member/probes/ready.sh"]);
        assert.deepEqual(livenessProbe.exec.command, ["/toolbox/sh", "/scripts/member/probes/live.sh"]);
        assert.deepEqual(containerOf().startupProbe.exec.command, ["/toolbox/sh", "/scripts/member/probes/started.sh"]);
        assert.equal(podOf().terminationGracePeriodSeconds, 180);
        // A restart is not a departure, so a hung etcd gets a shorter grace period.
        assert.equal(livenessProbe.terminationGracePeriodSeconds, 60);
        assert.deepEqual(
            ports.map(({ containerPort }: any) => containerPort),
            [2379, 2380, 2381],
        );
    });

    it("configures auto-compaction, or turns it off", () => {
        const compactionValues = (args: EtcdClusterArgs) =>
            containerOf(args).env.flatMap(({ name, value }: any) => (/COMPACTION/.test(name) ? [value] : []));
        assert.deepEqual(compactionValues({ autoCompaction: "90m" }), ["periodic", "90m"]);
        assert.deepEqual(compactionValues({ autoCompaction: "1000 revisions" }), ["revision", "1000"]);
        assert.deepEqual(compactionValues({ autoCompaction: "off" }), []);
        // etcd exits if a flag is set both as an argument and as a variable.
        Object.values(scriptsFor("member")).forEach((script) => assert.doesNotMatch(script, /auto-compaction/));
    });

    it("sets the quota once, as a whole number of bytes", () => {
        const quotaOf = (args: EtcdClusterArgs) =>
            containerOf(args).env.find(({ name }: any) => name === "ETCD_QUOTA_BACKEND_BYTES").value;
        assert.equal(quotaOf({ quotaBackendBytes: "16Mi" }), "16777216");
        assert.equal(quotaOf({ quotaBackendBytes: "0.1Gi" }), "107374182");
        assert.equal(quotaOf({ storageSize: "5Gi" }), "2147483648");
        for (const storageSize of ["1e10", "7E", "9223372036854775000"]) {
            assert.match(quotaOf({ storageSize, quotaBackendBytes: "9999999999" }), /^[0-9]+$/, storageSize);
        }
        // etcd exits if a flag is set both as an argument and as a variable.
        Object.values(scriptsFor("member")).forEach((script) => assert.doesNotMatch(script, /quota-backend-bytes/));
        // The rollout pod runs no etcd server.
        const job = rolloutJob(optionsOf({}), "token", { generation: 1 }) as any;
        job.spec.template.spec.containers[0].env.forEach(({ name }: any) => assert.doesNotMatch(name, /ETCD_/));
    });

    it("mounts the data, tools and Secrets where the scripts expect them", () => {
        const mounts = containerOf().volumeMounts.map(({ name, mountPath, readOnly = false }: any) => [
            name,
            mountPath,
            readOnly,
        ]);
        assert.deepEqual(mounts, [
            ["datadir", "/var/run/etcd", false],
            ["toolbox", "/toolbox", true],
            ["state", "/state", false],
            ["toolbox", "/scripts", true],
            ["root-password", "/secrets/root-password", true],
            ["tls", "/secrets/tls", true],
            ["jwt-key", "/secrets/jwt-key", true],
        ]);
        const secrets = podOf().volumes.flatMap(({ secret }: any) => (secret ? [secret] : []));
        assert.deepEqual(secrets, [
            { secretName: "infra-etcd-cluster-root-password", defaultMode: 0o440 },
            { secretName: "infra-etcd-cluster-jwt-key", defaultMode: 0o440 },
            { secretName: "infra-etcd-cluster-tls", defaultMode: 0o440 },
        ]);
    });

    it("takes storage, images, resources and affinity from the options", () => {
        const { spec } = statefulSetOf({ storageClass: "fast", storageSelector: { a: "b" }, storageSize: "8Gi" }).spec
            .volumeClaimTemplates[0];
        assert.equal(spec.storageClassName, "fast");
        const classOf = (args: EtcdClusterArgs) =>
            statefulSetOf(args).spec.volumeClaimTemplates[0].spec.storageClassName;
        assert.equal(classOf({ storageSelector: { a: "b" } }), "");
        assert.equal(classOf({}), undefined);
        assert.deepEqual(spec.selector, { matchLabels: { a: "b" } });
        assert.deepEqual(spec.resources, { requests: { storage: "8Gi" } });
        const images = podOf({
            version: "3.5.32",
            toolboxImage: "box",
            kubectlImage: "ctl",
            imagePullPolicy: "Always",
        });
        assert.deepEqual(
            [...images.initContainers, ...images.containers].map(({ image, imagePullPolicy }: any) => [
                image,
                imagePullPolicy,
            ]),
            [
                ["box", "Always"],
                ["ctl", "Always"],
                ["gcr.io/etcd-development/etcd:v3.5.32", "Always"],
            ],
        );
        // A digest is passed through unchanged, and the tag still determines the version.
        const digest = (one: string) => `@sha256:${one.repeat(64)}`;
        const pinned = {
            image: `mirror/etcd:v3.5.40${digest("a")}`,
            toolboxImage: `busybox:1.37.0-musl${digest("b")}`,
            kubectlImage: `kubectl${digest("c")}`,
        };
        assert.deepEqual(problemsOf(pinned), []);
        assert.equal(optionsOf(pinned).version, "3.5.40");
        const rollout = rolloutJob(optionsOf(pinned), "token", { generation: 1 }) as any;
        for (const { initContainers, containers } of [podOf(pinned), rollout.spec.template.spec]) {
            assert.deepEqual(
                [...initContainers, containers[0]].map(({ image }: any) => image),
                [pinned.toolboxImage, pinned.kubectlImage, pinned.image],
            );
            assert.ok(containers.slice(1).every(({ image }: any) => image === pinned.toolboxImage));
        }
        assert.deepEqual(
            problemsOf({ image: `mirror/etcd${digest("a")}` }).map(({ key }) => key),
            ["image"],
        );
        assert.deepEqual(problemsOf({ image: `mirror/etcd${digest("a")}`, version: "3.5.40" }), []);
        const resources = { requests: { cpu: "4", memory: "4Gi" }, limits: { memory: "8Gi" } };
        assert.deepEqual(containerOf({ resources }).resources, resources);
        const { podAntiAffinity } = podOf({ affinity: "hard" }).affinity;
        assert.deepEqual(podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution[0].labelSelector, {
            matchLabels: LABELS,
        });
        assert.ok(podOf().affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution);
        assert.equal(podOf({ affinity: "none" }).affinity, undefined);
    });
});
