/* eslint-disable @typescript-eslint/no-explicit-any -- plain objects, read at any depth */
// When the rollout Job runs again, and which version it reports.
import assert from "node:assert/strict";

import * as pulumi from "@pulumi/pulumi";

import type { EtcdClusterArgs } from "../../../components";
import { targetAnnotation } from "../../../components/etcd-cluster/resources/rollout/running-version";
import { resolve } from "../../../components/etcd-cluster/settings/options/resolve";
import { findWorkload, registerCluster, rolloutTrigger, variablesOf } from "../../support/unit/component";
import { valueOf } from "../../support/unit/mocks";

describe("a new rollout", () => {
    it("follows every change to the StatefulSet, including one made outside Pulumi", async () => {
        const given = { rootPassword: "given password", initialClusterToken: "given" };
        const answers = (generation: number) => ({
            "kubernetes:apps/v1:StatefulSet": { metadata: { name: "infra-etcd-cluster", generation } },
        });
        const of = async (generation: number) => {
            const [, registered] = await registerCluster(given, answers(generation));
            return JSON.stringify(findWorkload(registered, "Job").inputs);
        };
        assert.equal(await of(7), await of(7));
        assert.notEqual(await of(7), await of(8));
    });

    it("follows a new size, pod template or recovery request, but not a Service change", async () => {
        const first = await rolloutTrigger({});
        assert.ok(first);
        assert.equal(await rolloutTrigger({ clientServiceType: "NodePort" }), first);
        assert.notEqual(await rolloutTrigger({ replicas: 5 }), first);
        assert.notEqual(await rolloutTrigger({ affinity: "none" }), first);
        assert.notEqual(await rolloutTrigger({ recoverFrom: 0 }), first);
    });

    it("follows a volume resize, which adds an annotation and a permission and keeps the PVC template", async () => {
        const of = async (storageSize: string, first: string) => {
            const [, registered] = await registerCluster(
                { storageSize },
                { "pulumi:index:Stash etcd-storage-size": { output: first } },
            );
            const one = (type: string) => registered.find((each) => each.type.endsWith(type))!.inputs as any;
            const { metadata, spec } = one(":StatefulSet");
            const pvcRules = registered
                .filter(({ type, name }) => type.endsWith(":Role") && name !== "etcd-restore-template")
                .flatMap(({ inputs }) => (inputs as any).rules)
                .filter(({ resources }) => resources.includes("persistentvolumeclaims"));
            return {
                template: spec.volumeClaimTemplates[0].spec.resources.requests.storage,
                desired: metadata.annotations["etcd-cluster/storage-size"],
                verbs: pvcRules.map(({ verbs }) => verbs.join()),
                trigger: /"TRIGGER","value":"([0-9a-f]{16})"/.exec(
                    JSON.stringify(findWorkload(registered, "Job").inputs),
                )![1],
            };
        };
        const [before, after] = [await of("1Gi", "1Gi"), await of("5Gi", "1Gi")];
        assert.deepEqual(
            [before.template, before.desired, before.verbs.sort()],
            ["1Gi", undefined, ["get", "get,patch"]],
        );
        assert.deepEqual([after.template, after.desired, after.verbs], ["1Gi", "5Gi", ["get,patch", "get,patch"]]);
        assert.notEqual(after.trigger, before.trigger);
    });
});

describe("a change to clients", () => {
    const variables = async (args: EtcdClusterArgs) => variablesOf((await registerCluster(args))[1], "Job");
    const clients = { orders: { admin: true, generations: [2, 1] } };

    it("is the only trigger that keeps MEMBERS_TRIGGER", async () => {
        const [before, after] = [await variables({}), await variables({ clients })];
        assert.notEqual(after.TRIGGER, before.TRIGGER);
        assert.equal(after.MEMBERS_TRIGGER, before.MEMBERS_TRIGGER);
        for (const change of [{ replicas: 5 }, { auth: false }, { recoverFrom: 0 }]) {
            assert.notEqual((await variables({ clients, ...change })).MEMBERS_TRIGGER, before.MEMBERS_TRIGGER);
        }
    });

    it("reaches the rollout as a hash of the permissions and the name of every user", async () => {
        assert.equal((await variables({})).LOGINS, undefined);
        const [hash, ...users] = (await variables({ clients })).LOGINS!.split(" ");
        assert.match(users.join(" "), /^orders-etcd-client-orders-2-\S+ orders-etcd-client-orders-1-\S+$/);
        const narrowed = { orders: { access: [{ prefix: "/orders/" }], generations: [2, 1] } };
        const [otherHash, ...sameUsers] = (await variables({ clients: narrowed })).LOGINS!.split(" ");
        assert.notEqual(otherHash, hash);
        assert.deepEqual(sameUsers, users);
    });
});

describe("the version output", () => {
    it("waits for the rollout Job", async () => {
        const [cluster] = await registerCluster({ version: "v3.5.40" });
        assert.equal(await valueOf(cluster.version), "3.5.40");
        const { allResources } = cluster.version as unknown as { allResources(): Promise<Set<pulumi.Resource>> };
        const waitsFor = [...(await allResources())].map((each) => each.constructor.name);
        assert.ok(waitsFor.includes("Job"), waitsFor.join());
    });

    it("is undefined unless a rollout of the current settings has succeeded", async () => {
        const after = async (job: object) => {
            const [cluster] = await registerCluster({}, { "kubernetes:batch/v1:Job": job });
            return valueOf(cluster.version);
        };
        assert.equal(await after({ status: { succeeded: 1 } }), "3.6.16");
        assert.equal(await after({ status: { failed: 1 } }), undefined);
        assert.equal(await after({ status: { active: 1 } }), undefined);
        const earlier = { annotations: { "etcd-cluster/made-for": "3.5.40 1Gi 1" } };
        assert.equal(await after({ status: { succeeded: 1 }, metadata: earlier }), undefined);
    });

    it("is undefined if the rollout was for another stage of a TLS migration", async () => {
        const stages: { tlsMigration?: { from: "off"; stage: "prepare" | "switch" } }[] = [
            { tlsMigration: { from: "off", stage: "prepare" } },
            { tlsMigration: { from: "off", stage: "switch" } },
            {},
        ];
        for (const rolledOut of stages) {
            const job = {
                status: { succeeded: 1 },
                metadata: { annotations: targetAnnotation(resolve({ ...rolledOut, version: "3.6.16" })) },
            };
            for (const desired of stages) {
                const [cluster] = await registerCluster(desired, { "kubernetes:batch/v1:Job": job });
                assert.equal(await valueOf(cluster.version), desired === rolledOut ? "3.6.16" : undefined);
            }
        }
    });
});
