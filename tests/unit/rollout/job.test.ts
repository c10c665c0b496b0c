/* eslint-disable @typescript-eslint/no-explicit-any -- plain objects, read at any depth */
// The rollout Job's manifest and permissions.
import assert from "node:assert/strict";

import * as pulumi from "@pulumi/pulumi";

import type { EtcdClusterArgs } from "../../../components";
import { rolloutJob } from "../../../components/etcd-cluster/resources/rollout/job";
import { rolloutAccess } from "../../../components/etcd-cluster/resources/rollout/rbac";
import { scriptsFor } from "../../../components/etcd-cluster/resources/shared/scripts";
import { containerOf, LABELS, podOf } from "../../support/unit/manifests";
import { valueOf } from "../../support/unit/mocks";
import { optionsOf } from "../../support/unit/options";

describe("the rollout Job", () => {
    const job = (args: EtcdClusterArgs = {}, generation = 1) =>
        rolloutJob(optionsOf(args), "token", { generation }) as any;
    const hash = async (args: EtcdClusterArgs = {}, generation = 1) => {
        const { env } = job(args, generation).spec.template.spec.containers[0];
        const { value } = env.find((each: any) => each.name === "TRIGGER");
        return new Promise((resolve) => value.apply(resolve));
    };

    it("changes with the StatefulSet's generation, but not with unrelated settings", async () => {
        const first = await hash();
        assert.match(String(first), /^[0-9a-f]{16}$/);
        assert.equal(await hash({ initialClusterSize: 1, clientServiceType: "NodePort" }), first);
        assert.notEqual(await hash({}, 2), first);
        const manifest = (args?: EtcdClusterArgs) => valueOf(pulumi.output(job(args)));
        assert.deepEqual(await manifest({ clientServiceType: "NodePort" }), await manifest());
    });

    it("has a deadline and knows the maximum number of members", () => {
        const { activeDeadlineSeconds, template } = job().spec;
        assert.equal(activeDeadlineSeconds, 14_400);
        const [limit] = template.spec.containers[0].env.filter(({ name }: any) => name === "MAX_REPLICAS");
        assert.deepEqual(limit, { name: "MAX_REPLICAS", value: "9" });
        assert.match(
            Object.values(scriptsFor("member")).join("\n"),
            /^MAX_REPLICAS=\$\{MAX_REPLICAS:-9\}/m,
            "the members' default differs",
        );
    });

    it("requests enough CPU to run kubectl on a busy node, but never more than a limit that the user set", () => {
        const cpu = (args?: EtcdClusterArgs) => job(args).spec.template.spec.containers[0].resources.requests.cpu;
        assert.deepEqual([cpu(), cpu({ helperResources: { limits: { cpu: "50m" } } })], ["100m", "50m"]);
    });

    it("may only evict members' pods by name, fail itself, and record and report its progress", () => {
        const pods = Array.from({ length: 9 }, (_, ordinal) => `infra-etcd-cluster-${ordinal}`);
        const { account, role, binding } = rolloutAccess(optionsOf({})) as any;
        assert.deepEqual(role.rules, [
            { apiGroups: ["apps"], resources: ["statefulsets"], resourceNames: ["infra-etcd-cluster"], verbs: ["get"] },
            {
                apiGroups: [""],
                resources: ["configmaps"],
                resourceNames: ["infra-etcd-cluster-recovery", "infra-etcd-cluster-recovery-command"],
                verbs: ["get"],
            },
            { apiGroups: ["apps"], resources: ["controllerrevisions"], verbs: ["get"] },
            {
                apiGroups: [""],
                resources: ["configmaps"],
                resourceNames: ["infra-etcd-cluster-formation"],
                verbs: ["get", "patch"],
            },
            { apiGroups: [""], resources: ["pods"], resourceNames: pods, verbs: ["get", "delete"] },
            { apiGroups: [""], resources: ["pods/eviction"], resourceNames: pods, verbs: ["create"] },
            {
                apiGroups: [""],
                resources: ["persistentvolumeclaims"],
                resourceNames: pods.map((name) => `datadir-${name}`),
                verbs: ["get", "patch"],
            },
            { apiGroups: [""], resources: ["events"], verbs: ["list", "create", "update"] },
            {
                apiGroups: ["batch"],
                resources: ["jobs"],
                resourceNames: ["infra-etcd-cluster-rollout"],
                verbs: ["get", "patch"],
            },
        ]);
        const issued = (args: EtcdClusterArgs) =>
            (rolloutAccess(optionsOf({ tls: "cert-manager", ...args })) as any).role.rules.slice(role.rules.length);
        const group = { apiGroups: ["cert-manager.io"] };
        const requests = { ...group, resources: ["certificaterequests"], verbs: ["list"] };
        const certificates = (...resourceNames: string[]) => [
            { ...group, resources: ["certificates"], resourceNames, verbs: ["get"] },
            requests,
        ];
        assert.deepEqual(issued({}), certificates("infra-etcd-cluster-ca", "infra-etcd-cluster-tls"));
        assert.deepEqual(issued({ tlsIssuer: "company" }), certificates("infra-etcd-cluster-tls"));
        assert.equal(account.metadata.name, "infra-etcd-cluster-rollout");
        assert.equal(binding.subjects[0].name, account.metadata.name);
        assert.equal(job().spec.template.spec.serviceAccountName, account.metadata.name);
    });

    it("is not selected as a member and mounts no data", () => {
        const { metadata, spec } = job().spec.template;
        assert.notEqual(metadata.labels.app, LABELS.app);
        const volumes = ["packed-scripts", "toolbox", "state", "root-password", "tls"];
        assert.deepEqual(
            spec.volumes.map(({ name }: any) => name),
            volumes,
        );
        const mounted = new Set(spec.containers[0].volumeMounts.map(({ name }: any) => name));
        assert.deepEqual(mounted, new Set(volumes.slice(1)));
        assert.deepEqual(spec.securityContext, podOf().securityContext);
        for (const { securityContext } of spec.containers) {
            assert.deepEqual(securityContext, containerOf().securityContext);
        }
    });

    it("knows its own name and the certificates to wait for", () => {
        for (const [args, certificates] of [
            [{}, undefined],
            [{ tls: "cert-manager" }, "infra-etcd-cluster-ca infra-etcd-cluster-tls"],
            [{ tls: "cert-manager", tlsIssuer: "company" }, "infra-etcd-cluster-tls"],
        ] as [EtcdClusterArgs, string | undefined][]) {
            const rollout = rolloutJob(optionsOf(args), "token", { generation: 1 }) as any;
            for (const { env } of rollout.spec.template.spec.containers) {
                const variables = Object.fromEntries(env.map((each: any) => [each.name, each]));
                assert.equal(variables.JOB_NAME.valueFrom.fieldRef.fieldPath, "metadata.labels['job-name']");
                assert.equal(variables.JOB_UID.valueFrom.fieldRef.fieldPath, "metadata.labels['controller-uid']");
                assert.equal(variables.CERTIFICATES?.value, certificates);
            }
        }
        const [, watch] = job().spec.template.spec.containers;
        assert.deepEqual(watch.command, ["/toolbox/sh", "/scripts/rollout/watch.sh"]);
        assert.ok(!JSON.stringify(watch.volumeMounts).includes("secrets"), "the watch container needs no credentials");
    });

    it("is retried by the next pulumi up, not by Kubernetes", () => {
        const { metadata, spec } = job();
        assert.equal(metadata.annotations["pulumi.com/replaceUnready"], "true");
        // The provider does not notice a failure caused by a pod failure policy until it times out.
        assert.equal(spec.backoffLimit, 0);
        assert.deepEqual(
            spec.podFailurePolicy.rules.map(({ action }: any) => action),
            ["Ignore"],
        );
    });
});
