// The policy pack accepts the program's resources, and each rule detects its violation.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import type {
    ResourceValidationArgs,
    ResourceValidationPolicy,
    StackValidationArgs,
    StackValidationPolicy,
} from "@pulumi/policy";

import * as pulumi from "@pulumi/pulumi";
import { parse } from "yaml";

import { EtcdCluster, type EtcdClusterArgs } from "../../../components";
import { clusterArgs } from "../../../stacks/config";
import { policies } from "../../../stacks/policy/policies";
import { ALL_POD_SETTINGS } from "../../support/unit/all-pod-settings";
import { ROLLBACK } from "../../support/unit/configurations";
import { mockEngine, settled } from "../../support/unit/mocks";
import { warningsOf } from "../../support/unit/validation";

interface Resource {
    type: string;
    props: object;
}

/** All violations in these resources, as "rule: message". */
function violations(resources: Resource[], config: object = {}): string[] {
    const output: string[] = [];
    for (const policy of policies) {
        const report = (sentence: string) => output.push(`${policy.name}: ${sentence}`);
        const getConfig = () => config;
        const { validateResource } = policy as ResourceValidationPolicy;
        const { validateStack } = policy as StackValidationPolicy;
        for (const validate of [validateResource ?? []].flat()) {
            resources.forEach((each) => validate({ ...each, getConfig } as ResourceValidationArgs, report));
        }
        validateStack?.({ resources, getConfig } as unknown as StackValidationArgs, report);
    }
    return output;
}

const RESOURCES = { requests: { cpu: "1", memory: "1Gi" }, limits: { memory: "1Gi" } };
const container = (more: object) => ({ name: "main", image: "etcd:v3.6.16", resources: RESOURCES, ...more });
const pod = (more: object) => ({ type: "kubernetes:core/v1:Pod", props: { spec: { containers: [container(more)] } } });
const labels = { app: "etcd", "k8s-app": "etcd" };
const WITH_TLS = { containers: [container({ env: [{ name: "TLS_DIR", value: "/tls" }] })] };
const set = (replicas: number) => ({
    type: "kubernetes:apps/v1:StatefulSet",
    props: {
        metadata: { name: "etcd", labels },
        spec: { replicas, template: { metadata: { labels }, spec: WITH_TLS } },
    },
});
const budget = (matchLabels: object, namespace = "default") => ({
    type: "kubernetes:policy/v1:PodDisruptionBudget",
    props: { metadata: { namespace }, spec: { selector: { matchLabels } } },
});
const schedule = (more: object = {}, namespace = "default") => ({
    type: "kubernetes:batch/v1:CronJob",
    props: { metadata: { namespace, labels: { "k8s-app": "etcd", app: "etcd-backup", ...more } } },
});
const loadBalancer = (spec: object, annotations: object = {}) => ({
    type: "kubernetes:core/v1:Service",
    props: { metadata: { annotations }, spec: { type: "LoadBalancer", ...spec } },
});
const config = (data: object) => ({ type: "kubernetes:core/v1:ConfigMap", props: { data } });

describe("the policy pack", () => {
    it("accepts the program's resources, in production too", async () => {
        const create = async (args: EtcdClusterArgs) => {
            const registered = mockEngine();
            new EtcdCluster("etcd", args);
            await settled();
            return registered.map(({ type, inputs }) => ({ type, props: inputs }));
        };
        const backup = { schedule: "@daily", volume: "backups" };
        const resources = (
            await Promise.all(
                [{}, { tls: "cert-manager" as const }, ALL_POD_SETTINGS].map((args) => create({ ...args, backup })),
            )
        ).flat();
        assert.ok(resources.length > 15);
        assert.deepEqual(violations(resources, { production: true }), []);
        const ownSecret = await create({ rootPasswordSecret: "mine", rootPasswordSecretKey: "root", backup });
        assert.deepEqual(violations(ownSecret, { production: true }), []);
        const gcs = { schedule: "@daily", gcs: { bucket: "abc" }, encryptionKeySecret: "key", proxy: "http://proxy" };
        for (const each of [backup, gcs]) {
            assert.deepEqual(violations(await create({ ...ROLLBACK, backup: each }), { production: true }), []);
        }
        const plain = await create({ tls: "off", backup });
        assert.deepEqual(violations(plain, { production: false }), []);
        assert.deepEqual(violations(plain, { production: true }), [
            "tls-in-production: tls is off; in production, use generated, secret or cert-manager",
        ]);
        const open = await create({ auth: false, backup });
        assert.deepEqual(violations(open, { production: false }), []);
        assert.match(violations(open, { production: true }).join(), /^auth-in-production: auth is false/);
    });

    it("accepts both migrations", async () => {
        const registered = mockEngine();
        new EtcdCluster("etcd", {
            storageClass: "fast",
            confirmStorageMigration: "1Gi@fast",
        });
        new EtcdCluster("other", {
            name: "other",
            tls: "secret",
            tlsSecret: "mine",
            tlsMigration: { from: "generated", stage: "prepare" },
        });
        await settled();
        const resources = registered.map(({ type, inputs }) => ({ type, props: inputs }));
        assert.deepEqual(violations(resources, { production: false }), []);
    });

    it("checks the containers of a PodTemplate", () => {
        const template = { spec: { containers: [container({ image: "rclone:latest" })] } };
        const found = violations([{ type: "kubernetes:core/v1:PodTemplate", props: { template } }]);
        assert.match(found.join("\n"), /^images-pinned: container main: image rclone:latest[^\n]*$/);
    });

    it("finds secrets in plain text", () => {
        for (const name of ["ROOT_PASSWORD", "DB_PASS", "API_KEY", "AUTH_TOKEN", "clientSecret"]) {
            const [output, ...more] = violations([pod({ env: [{ name, value: "x" }] })]);
            assert.match(output!, new RegExp(`^no-plain-text-secrets: .*${name}`));
            assert.deepEqual(more, []);
            assert.deepEqual(violations([pod({ env: [{ name, valueFrom: {} }] })]), []);
        }
        assert.match(violations([config({ "root-password": "x" })]).join(), /^no-plain-text-secrets: root-password/);
        const valid = ["INITIAL_CLUSTER_TOKEN", "PATH", "COMPASS", "PASSIVE"];
        assert.deepEqual(violations([pod({ env: valid.map((name) => ({ name, value: "x" })) })]), []);
        assert.deepEqual(violations([config({ initialClusterSize: "3" })]), []);
    });

    it("finds unpinned images", () => {
        const digest = `@sha256:${"a".repeat(64)}`;
        for (const image of ["etcd", "etcd:latest", "localhost:5000/etcd", "localhost:5000/etcd:latest"]) {
            assert.match(violations([pod({ image })]).join(), new RegExp(`^images-pinned: .*${image}`));
        }
        for (const image of ["etcd:v3.6.16", `etcd${digest}`, `etcd:latest${digest}`, "localhost:5000/etcd:1"]) {
            assert.deepEqual(violations([pod({ image })]), []);
        }
        const first = { type: "kubernetes:batch/v1:Job", props: { spec: { template: { spec: {} } } } };
        Object.assign(first.props.spec.template.spec, { initContainers: [container({ image: "busybox" })] });
        assert.match(violations([first]).join(), /^images-pinned: .*busybox/);
        const { spec } = first.props;
        const scheduled = { type: "kubernetes:batch/v1:CronJob", props: { spec: { jobTemplate: { spec } } } };
        assert.match(violations([scheduled]).join(), /^images-pinned: .*busybox/);
    });

    it("finds too few members or an even number, only in production", () => {
        for (const replicas of [1, 2, 4]) {
            const output = violations([set(replicas), budget(labels)], { production: true }).join();
            assert.match(output, new RegExp(`^odd-replicas-in-production: replicas is ${replicas}`));
            assert.deepEqual(violations([set(replicas), budget(labels)], { production: false }), []);
        }
        assert.deepEqual(violations([set(5), budget(labels), schedule()], { production: true }), []);
    });

    it("detects production from the stack name by default", () => {
        for (const [stack, count] of [
            ["prod", 1],
            ["eu-production", 1],
            ["dev", 0],
            ["reproduce", 0],
        ] as const) {
            mockEngine({}, false, stack);
            assert.equal(violations([set(2), budget(labels), schedule()]).length, count, stack);
        }
    });

    it("accepts Pulumi.production.yaml once it names a bucket and its region, with only the affinity warning", async () => {
        const text = fs.readFileSync(path.join(__dirname, "../../../Pulumi.production.yaml"), "utf8");
        const asText = (value: unknown) => (typeof value === "object" ? JSON.stringify(value) : String(value));
        const registered = mockEngine({}, false, "production");
        const argsIn = (file: string) => {
            const values = Object.entries((parse(file) as { config: Record<string, unknown> }).config);
            pulumi.runtime.setAllConfig(
                Object.fromEntries(values.map(([key, value]) => [`etcd:${key}`, asText(value)])),
            );
            const args = clusterArgs(new pulumi.Config("etcd"));
            pulumi.runtime.setAllConfig({});
            return args;
        };
        assert.throws(() => new EtcdCluster("unedited", argsIn(text)), /backup\.s3\.bucket/);
        const withBucket = text.replace('bucket: ""', "bucket: my-bucket");
        assert.throws(() => new EtcdCluster("no-region", argsIn(withBucket)), /backup\.s3\.region/);
        const args = argsIn(withBucket.replace('region: ""', "region: us-west-2"));
        assert.deepEqual(Object.keys(args.clients!), ["app"]);
        assert.ok(Object.keys(args).length >= 8);
        const [warning, ...more] = warningsOf(args);
        assert.match(warning!, /^affinity is hard: 3 members need 3 nodes/);
        assert.deepEqual(more, []);
        new EtcdCluster("etcd", args);
        await settled();
        const resources = registered.map(({ type, inputs }) => ({ type, props: inputs }));
        assert.deepEqual(violations(resources), []);
    });

    it("advises backups of each production cluster", () => {
        const policy = policies.find(({ name }) => name === "backups-in-production")!;
        assert.equal(policy.enforcementLevel, "advisory");
        const output = (...more: Resource[]) => violations([set(3), budget(labels), ...more], { production: true });
        const missing = ["backups-in-production: no CronJob backs up etcd; set backup"];
        assert.deepEqual(output(), missing);
        assert.deepEqual(output(schedule({ "k8s-app": "other" })), missing);
        assert.deepEqual(output(schedule({ app: "cleaner" })), missing);
        assert.deepEqual(output(schedule({}, "other")), missing);
        assert.deepEqual(output(schedule({})), []);
        assert.deepEqual(violations([set(3), budget(labels)], { production: false }), []);
    });

    it("finds containers without requests or a limit", () => {
        const output = (resources?: object) => violations([pod({ resources })]).join();
        assert.match(output(), /^resources-set: container main has no cpu request, no memory request, no memory limit/);
        assert.match(
            output({ ...RESOURCES, limits: { cpu: "1" } }),
            /^resources-set: container main has no memory limit;/,
        );
        assert.equal(output(RESOURCES), "");
    });

    it("finds public load balancers", () => {
        const found = /^load-balancer-inside: /;
        for (const each of [
            loadBalancer({}),
            loadBalancer({ loadBalancerSourceRanges: ["0.0.0.0/0"] }),
            loadBalancer({ loadBalancerSourceRanges: ["10.0.0.0/8", "0.0.0.0/0"] }),
            loadBalancer({ loadBalancerClass: "inside" }),
            loadBalancer({}, { "external-dns.alpha.kubernetes.io/hostname": "etcd.internal.example" }),
            loadBalancer({}, { "service.beta.kubernetes.io/aws-load-balancer-scheme": "internet-facing" }),
        ]) {
            assert.match(violations([each]).join(), found);
        }
        for (const each of [
            loadBalancer({ type: "ClusterIP" }),
            loadBalancer({ loadBalancerSourceRanges: ["10.0.0.0/8"] }),
            loadBalancer(
                { loadBalancerClass: "eks.amazonaws.com/nlb" },
                { "service.beta.kubernetes.io/aws-load-balancer-scheme": "internal" },
            ),
        ]) {
            assert.deepEqual(violations([each]), []);
        }
    });

    it("finds a StatefulSet without a PodDisruptionBudget", () => {
        const missing = /^disruption-budget-present: no PodDisruptionBudget .* of etcd$/;
        const output = (...more: Resource[]) => violations([set(3), schedule(), ...more]).join();
        assert.match(output(), missing);
        assert.match(output(budget({ app: "other" })), missing);
        assert.match(output(budget(labels, "other")), missing);
        assert.match(output(budget({})), missing);
        assert.equal(output(budget(labels)), "");
    });
});
