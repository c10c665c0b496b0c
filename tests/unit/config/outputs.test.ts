// Outputs as arguments: they give the same cluster as plain values, and make only the parts that read them secret, unknown or
// dependent on another resource.
import assert from "node:assert/strict";

import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
// eslint-disable-next-line @typescript-eslint/no-require-imports -- an import statement would give a read-only copy
import utils = require("@pulumi/pulumi/utils");
import * as fc from "fast-check";

import { EtcdCluster, type EtcdClusterArgs } from "../../../components";
import { EACH_SETTING } from "../../../components/etcd-cluster/settings/topics";
import { problemsOf } from "../../../components/etcd-cluster/settings/validation/validate";
import type { PlainArgs } from "../../../components/etcd-cluster/settings/values/setting";
import { awaitArguments } from "../../../components/etcd-cluster/update/arguments/awaited";
import { awaitValue } from "../../../components/etcd-cluster/util/awaiting";
import { stringsIn } from "../../../components/etcd-cluster/util/redact";
import { unknownOutput } from "../../../components/etcd-cluster/util/sdk-internals";
import { plausibleArgs, SEED } from "../../support/unit/arbitrary-args";
import { mockEngine, settled, warningsDuring, type Registered } from "../../support/unit/mocks";
import { EXAMPLE_ARGUMENTS, FULL_ARGUMENTS, MARK, wrapped, type Wrap } from "../../support/unit/outputs";

const RUNS = 10;
const FULL = [...Object.entries<PlainArgs>(FULL_ARGUMENTS), ...EXAMPLE_ARGUMENTS];
const OUTPUTS = [
    ...["endpoint", "endpoints", "caCert", "externalEndpoint", "externalEndpoints", "rootPasswordSecret"],
    ...["rootPassword", "initialClusterToken", "version", "backups", "statefulSet", "namespace"],
] as (keyof EtcdCluster)[];

/** The engine's markers for a secret and for an unknown value. */
const SECRET = "1b47061264138c4ac30d75fd1eb44270";
const UNKNOWN = "04da6b54-80e4-46f7-96ec-b56ff0331ba9";

/** What a running cluster's providers would answer, also in a preview. */
const ANSWERS = {
    "kubernetes:apps/v1:StatefulSet": { metadata: { name: "infra-etcd-cluster", generation: 1 } },
    "kubernetes:core/v1:Service": { status: { loadBalancer: { ingress: [{ ip: "192.0.2.9" }] } } },
};

interface Rendered {
    registered: Registered[];
    outputs: Record<string, { value: unknown; secret: boolean }>;
    warnings: string[];
}

async function render(argsOf: () => EtcdClusterArgs): Promise<Rendered> {
    const registered = mockEngine(ANSWERS);
    let cluster!: EtcdCluster;
    const warnings = await warningsDuring(async () => {
        cluster = new EtcdCluster("etcd", argsOf());
        await settled();
    });
    const outputs = await Promise.all(OUTPUTS.map(async (key) => [key, await awaitValue(cluster[key])] as const));
    return { registered, outputs: Object.fromEntries(outputs), warnings };
}

/** The user list is named after its content, which a resource name cannot be if the content is an Output. */
const withoutListHash = (text: string) => text.replace(/-clients-[0-9a-f]{11,12}\b/g, "-clients");

function comparable({ registered, outputs, warnings }: Rendered): unknown {
    const resources = registered.map(({ type, name, wire, options: { dependsOn } }) => [
        `${type} ${name}`,
        { wire, dependsOn },
    ]);
    const all = { resources: Object.fromEntries(resources) as object, outputs, warnings: [...warnings].sort() };
    return JSON.parse(withoutListHash(JSON.stringify(all)));
}

const later = (value: unknown) => new Promise((resolve) => setImmediate(resolve, value));
const isLeaf = (value: unknown) => typeof value !== "object";

/** Applies `wrap` to the leaves at and below the given paths. */
const leavesOf =
    (prefixes: string[], wrap: Wrap): Wrap =>
    (value, path) =>
        isLeaf(value) && prefixes.some((prefix) => `${path.join(".")}.`.startsWith(`${prefix}.`))
            ? wrap(value, path)
            : value;

describe("Outputs as arguments", function () {
    this.timeout(300_000);

    // As with PULUMI_ERROR_OUTPUT_STRING=true, code that turns an Output into text throws.
    const { errorOutputString } = utils as { errorOutputString?: boolean };
    before(() => void Object.assign(utils, { errorOutputString: true }));
    after(() => void Object.assign(utils, { errorOutputString }));

    it("are tested with every setting that accepts them, and never become text", () => {
        const used = new Set(FULL.flatMap(([, args]) => Object.keys(args)));
        assert.deepEqual(
            EACH_SETTING.filter(([key, { plain }]) => plain === undefined && !used.has(key)).map(([key]) => key),
            [],
        );
        FULL.forEach(([name, args]) => assert.deepEqual(problemsOf(args), [], name));
        assert.throws(() => String(pulumi.output("a")), /not supported/);
    });

    describe("give the same resources, outputs and warnings as plain values", () => {
        const WRAPS: Record<string, Wrap> = {
            leaves: (value) => (isLeaf(value) ? pulumi.output(later(value)) : value),
            "maps and lists": (value) => (isLeaf(value) ? value : pulumi.output(later(value))),
            "Promises at every level": later,
        };

        for (const [name, args] of FULL) {
            it(`in the "${name}" configuration`, async () => {
                const plain = comparable(await render(() => args));
                for (const [what, wrap] of Object.entries(WRAPS)) {
                    assert.deepEqual(comparable(await render(() => wrapped(args, wrap))), plain, what);
                }
            });
        }

        it("for random arguments and random parts of them", async () => {
            // With an Issuer and a client's namespace, the resources rest on an assumption. That has its own tests below.
            const isAssumed = ({ tls, clients = {} }: PlainArgs) =>
                tls === "cert-manager" && Object.values(clients).some(({ namespace }) => namespace !== undefined);
            const valid = plausibleArgs.filter((args) => problemsOf(args).length === 0 && !isAssumed(args));
            const same: Wrap = (value) => value;
            const wraps = fc.constantFrom<Wrap>(same, same, later, (value) => pulumi.output(later(value)));
            const property = fc.property(valid, fc.iterator(wraps, { minLength: Infinity }), async (args, choices) => {
                const wrap: Wrap = (value, path) => (choices.next().value as Wrap)(value, path);
                const actual = comparable(await render(() => wrapped(args, wrap)));
                assert.deepEqual(actual, comparable(await render(() => args)));
            });
            await fc.assert(property, { seed: SEED, numRuns: RUNS, endOnFailure: true });
        });
    });

    describe("that are secret", () => {
        const withoutSecrets = (value: unknown) =>
            JSON.stringify(value, (_, part: unknown) => (Object.values(part ?? {}).includes(SECRET) ? null : part));
        const markedIn = (value: unknown) => stringsIn(value).filter((text) => text.includes(MARK));
        /** One secret argument can cover for another in the same part, so only a few are secret at a time. */
        const GROUP_SIZE = 4;

        for (const [name, args] of FULL.filter(([, each]) => markedIn(each).length > 0)) {
            it(`stay secret in the inputs, outputs and warnings of the "${name}" configuration`, async () => {
                const marked = Object.entries(args).filter(([, value]) => markedIn(value).length > 0);
                while (marked.length > 0) {
                    const group = Object.fromEntries(marked.splice(0, GROUP_SIZE));
                    const secret = leavesOf(Object.keys(group), (value) => pulumi.secret(value));
                    const { registered, outputs, warnings } = await render(() => wrapped(args, secret));
                    assert.equal(registered[0]!.wire.problems, undefined);
                    const shown = withoutSecrets([
                        registered.map((each) => [each.name, each.wire]),
                        Object.values(outputs).filter((each) => !each.secret),
                        warnings,
                    ]);
                    const forms = markedIn(group).flatMap((text) => [
                        new RegExp(`${MARK}[-a-z]*`).exec(text)![0],
                        btoa(text),
                    ]);
                    assert.deepEqual(
                        forms.filter((text) => shown.includes(text)),
                        [],
                    );
                }
            });
        }

        it("are hidden in a warning", async () => {
            const { warnings } = await render(() => ({ storageSize: pulumi.secret("512Mi") }));
            assert.match(warnings.join(), /^storageSize is \[secret\]/);
        });

        it("are hidden in an error, also in the advice for another argument", async () => {
            const { problems } = await awaitArguments({
                storageSize: pulumi.secret("777Mi"),
                quotaBackendBytes: "2Gi",
                commonLabels: { owner: pulumi.secret("hush hush") },
                backup: { schedule: "@daily", s3: { bucket: pulumi.secret("hush!"), region: "eu-west-1" } },
            });
            assert.match(problems!, /has 3 problems/);
            assert.match(problems!, /less than storageSize \(\[secret\]\)/);
            assert.doesNotMatch(problems!, /hush|777/);
        });
    });

    describe("that are unknown", () => {
        /** The fields whose change replaces an object. */
        const IMMUTABLE: Record<string, string[]> = {
            StatefulSet: ["selector", "serviceName", "podManagementPolicy", "volumeClaimTemplates"].map(
                (field) => `spec.${field}`,
            ),
            Secret: ["type", "data"],
            ConfigMap: ["data"],
            RoleBinding: ["roleRef"],
        };
        const isUnknownAt = (value: unknown, [step, ...rest]: string[]): boolean =>
            step === undefined || value === UNKNOWN
                ? JSON.stringify(value ?? null).includes(UNKNOWN)
                : isUnknownAt((value as Record<string, unknown> | undefined)?.[step], rest);

        /** The objects that would be replaced if only these values are unknown. Generated values, such as certificates, stay known. */
        async function replacedBy(paths: string[]): Promise<string[]> {
            const { registered } = await render(() =>
                wrapped(FULL_ARGUMENTS.generated, leavesOf(paths, unknownOutput)),
            );
            assert.equal(registered[0]!.wire.problems, undefined);
            return registered
                .map(({ type, name, wire }) => ({ kind: type.split(":").at(-1)!, name, wire }))
                .filter(({ kind, wire }) =>
                    ["metadata.name", "metadata.namespace", ...(IMMUTABLE[kind] ?? [])].some((field) =>
                        isUnknownAt(wire, field.split(".")),
                    ),
                )
                .map(({ kind, name }) => `${kind} ${name}`)
                .sort();
        }

        it("replace only the objects whose immutable fields they feed", async () => {
            const FEEDS = {
                storageClass: ["StatefulSet etcd"],
                storageSelector: ["StatefulSet etcd"],
                clusterDomain: ["Secret etcd-client-admin", "Secret etcd-client-orders"],
                rootPassword: ["Secret etcd-root-password"],
                previousRootPassword: ["Secret etcd-root-password"],
                clients: ["Secret etcd-client-admin", "Secret etcd-clients"],
                "clients.orders.access": ["Secret etcd-clients"],
            };
            for (const [path, replaced] of Object.entries(FEEDS)) {
                assert.deepEqual(await replacedBy([path]), replaced, path);
            }
            const others = Object.keys(FULL_ARGUMENTS.generated).filter(
                (key) => !(key in FEEDS) && key !== "namespace",
            );
            assert.deepEqual(await replacedBy(others), []);
        });

        it("leave the Jobs known if they concern only the members", async () => {
            const unknown = leavesOf(["memberLabels", "memberAnnotations", "affinity", "authTokenTtl"], unknownOutput);
            const { registered } = await render(() => wrapped(FULL_ARGUMENTS.generated, unknown));
            const unknownSpecs = registered.filter(({ wire }) => isUnknownAt(wire, ["spec"])).map(({ name }) => name);
            assert.deepEqual(unknownSpecs, ["etcd"]);
        });

        it("leave the members' pod known if they concern only backups, clients or monitoring", async () => {
            const unknown = leavesOf(["backup", "clients", "monitoring"], unknownOutput);
            const { registered } = await render(() => wrapped(FULL_ARGUMENTS.generated, unknown));
            const specOf = (kind: string, resource: string) =>
                registered.find(({ type, name }) => type.endsWith(kind) && name === resource)!.wire.spec;
            assert.ok(!isUnknownAt(specOf(":StatefulSet", "etcd"), []));
            assert.ok(isUnknownAt(specOf(":CronJob", "etcd-backup"), []));
        });
    });

    it("leave the rest of a pod visible to policies while a generated value is unknown", async () => {
        const registered = mockEngine({}, true);
        new EtcdCluster("etcd", { namespace: pulumi.output("apps"), priorityClassName: pulumi.output("high") });
        await settled();
        const spec = JSON.stringify(registered.find(({ type }) => type.endsWith(":StatefulSet"))!.wire.spec);
        assert.ok(spec.includes(UNKNOWN));
        assert.match(spec, /"priorityClassName":"high"/);
    });

    it("make exactly the resources that read them depend on their source", async () => {
        const { registered } = await render(() => {
            const keys = new k8s.core.v1.Secret("keys", { metadata: { name: "store-keys" } });
            const s3 = { bucket: "backups", region: "eu-west-1", secret: keys.metadata.name };
            return { backup: { schedule: "@daily", s3 } };
        });
        const dependents = registered.filter(({ options }) => options.dependsOn.includes("keys"));
        assert.deepEqual(dependents.map(({ name }) => name).sort(), [
            "etcd-backup",
            "etcd-backup-check",
            "etcd-backup-list",
            "etcd-backup-metrics",
            "etcd-backup-survey",
            "etcd-before-change",
            "etcd-replay-template",
            "etcd-restore-template",
        ]);
    });

    it("are refused as a client's namespace if that would leave the client without its Certificate", async () => {
        const problemsWith = async (namespace: string, more: EtcdClusterArgs = {}) => {
            const clients = { orders: { admin: true, namespace: pulumi.output(namespace) } };
            const args: EtcdClusterArgs = { tls: "cert-manager", namespace: pulumi.output("apps"), clients, ...more };
            return (await awaitArguments(args)).problems;
        };
        assert.match((await problemsWith("apps"))!, /clients\.orders\.namespace is "apps"\. .*Remove it/);
        assert.equal(await problemsWith("shop"), undefined);
        assert.equal(await problemsWith("apps", { tlsIssuer: "ClusterIssuer/company" }), undefined);
        assert.equal(await problemsWith("apps", { tls: "generated" }), undefined);
    });
});
