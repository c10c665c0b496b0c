// A real API server accepts whatever validation accepts. The tests dry-run every object that the program registers, and
// the pods and PVCs that controllers would create from them, under the restricted Pod Security level.
import assert from "node:assert/strict";

import * as fc from "fast-check";

import type { EtcdClusterArgs } from "../../components";
import { normalized } from "../../components/etcd-cluster/settings/validation/normalize";
import { problemsOf } from "../../components/etcd-cluster/settings/validation/validate";
import { plausibleArgs, SEED } from "../support/unit/arbitrary-args";
import { borderlineArgs, borderlineTimes } from "../support/unit/borderline-args";
import { madeByControllers, registeredObjects, type KubernetesObject } from "../support/registered-objects";
import { environment } from "../support/shell/environment";

const RUNS = 15;

interface Schema {
    type?: string;
    $ref?: string;
    allOf?: Schema[];
    items?: Schema;
    properties?: Record<string, Schema>;
    additionalProperties?: Schema;
}

/** For each type, a value of another type and what it means. */
const MISTYPED: Record<string, [given: unknown, meant: unknown]> = {
    string: [2, "2"],
    integer: ["2", 2],
    boolean: ["false", false],
    "io.k8s.apimachinery.pkg.util.intstr.IntOrString": ["2", 2],
    "io.k8s.apimachinery.pkg.api.resource.Quantity": [2, 2],
};

/** A value with every field of the schema. `side` selects from MISTYPED. */
function everyField(schema: Schema, schemas: Record<string, Schema>, side: 0 | 1): unknown {
    const name = (schema.allOf?.[0] ?? schema).$ref?.split("/").at(-1);
    const of = (part: Schema): unknown => everyField(part, schemas, side);
    if (name !== undefined) {
        return name in MISTYPED ? MISTYPED[name]![side] : of(schemas[name]!);
    }
    if (schema.type === "object") {
        const fields = schema.additionalProperties ? { any: schema.additionalProperties } : (schema.properties ?? {});
        return Object.fromEntries(Object.entries(fields).map(([field, part]) => [field, of(part)]));
    }
    return schema.items ? [of(schema.items)] : MISTYPED[schema.type!]![side];
}

/** `etcd-cluster restore` creates this ServiceAccount when it copies a template. The longest name loses its last letter. */
const accountsOfRestores = (objects: KubernetesObject[]) =>
    objects
        .filter(({ spec }) => spec?.suspend && /-restore-now?$/.test(spec.template?.spec.serviceAccountName))
        .map(({ metadata: { namespace }, spec }) => ({
            apiVersion: "v1",
            kind: "ServiceAccount",
            metadata: { name: spec.template.spec.serviceAccountName, namespace },
        }));

/** The user creates the ServiceAccount that `backup.serviceAccountName` names. */
const usersAccounts = (name: string | undefined, namespace: string) =>
    name ? [{ apiVersion: "v1", kind: "ServiceAccount", metadata: { name, namespace } }] : [];

describe("the program's manifests", () => {
    const made = new Set<string>();

    const listOf = (items: object[]) => JSON.stringify({ apiVersion: "v1", kind: "List", items });

    /** An adoption runs one container as root, so its namespace is not restricted. */
    const ADOPTING = "adopting";

    /** Creates the namespaces and service accounts that pod admission requires. The dry run creates nothing else. */
    async function prepare(objects: KubernetesObject[], namespace: string): Promise<void> {
        const labelsOf = (name: string) => ({
            "pod-security.kubernetes.io/enforce": name === ADOPTING ? "baseline" : "restricted",
        });
        const places = objects.map(({ metadata }) => (metadata as unknown as { namespace?: string }).namespace);
        const namespaces = new Set([namespace, ...places.filter((place) => place !== undefined)]);
        const needed = [
            ...[...namespaces].map((name) => ({
                apiVersion: "v1",
                kind: "Namespace",
                metadata: { name, labels: labelsOf(name) },
            })),
            ...objects.filter(({ kind }) => kind === "ServiceAccount"),
            ...accountsOfRestores(objects),
        ].filter((object) => !made.has(JSON.stringify(object)));
        if (needed.length > 0) {
            await environment().api.kubectl(["apply", "--server-side", "-f", "-"], listOf(needed));
            needed.forEach((object) => made.add(JSON.stringify(object)));
        }
    }

    /** Throws if the API server rejects any object. A warning also counts, such as one about Pod Security. */
    async function dryRun(given: EtcdClusterArgs): Promise<string[]> {
        const args = normalized(given).adopt ? { ...given, namespace: ADOPTING } : given;
        const registered = (await registeredObjects(args)) as Record<string, never>[];
        // This API server has no CRDs. tests/e2e/cluster/cert-manager.test.ts and tests/e2e/drills/monitoring.test.ts
        // cover custom resources.
        const custom = /^(cert-manager\.io|monitoring\.coreos\.com)\//;
        const objects = registered.filter(({ apiVersion }) => !custom.test(String(apiVersion)));
        const { namespace = "default", backup } = normalized(args) as {
            namespace?: string;
            backup?: { serviceAccountName?: string };
        };
        await prepare([...objects, ...usersAccounts(backup?.serviceAccountName, namespace)], namespace);
        const all = [...objects, ...madeByControllers(objects)];
        const apply = ["apply", "--server-side", "--dry-run=server", "--force-conflicts", "-o", "name", "-f", "-"];
        return (await environment().api.kubectl(apply, listOf(all))).trim().split("\n");
    }

    it("are accepted by a real API server with the default arguments", async () => {
        const names = await dryRun({});
        const kinds = [...new Set(names.map((name) => name.split("/")[0]!))].sort();
        assert.deepEqual(kinds, [
            "configmap",
            "job.batch",
            "networkpolicy.networking.k8s.io",
            "persistentvolumeclaim",
            "pod",
            "poddisruptionbudget.policy",
            "role.rbac.authorization.k8s.io",
            "rolebinding.rbac.authorization.k8s.io",
            "secret",
            "service",
            "serviceaccount",
            "statefulset.apps",
        ]);
        // The pods of a member, the rollout and the restore template.
        assert.equal(names.filter((name) => name.startsWith("pod/")).length, 3);
    });

    it("are accepted with backups to a bucket or a volume, including the backup pods", async () => {
        const s3 = { bucket: "backups", secret: "keys", endpoint: "https://s3.example.org" };
        for (const destination of [{ s3 }, { volume: "backups" }]) {
            const names = await dryRun({
                backup: { schedule: "*/5 * * * *", timeZone: "Europe/Berlin", ...destination },
            });
            assert.ok(names.includes("cronjob.batch/infra-etcd-cluster-backup"), names.join());
            assert.ok(names.includes("pod/infra-etcd-cluster-backup-0-x"), names.join());
        }
    });

    it("are accepted under a LimitRange that requires requests and limits, including Jobs and init containers", async () => {
        const namespace = "limited";
        const backup = { schedule: "0 * * * *", volume: "backups" };
        const range = {
            apiVersion: "v1",
            kind: "LimitRange",
            metadata: { name: "strict", namespace },
            // Unlike the other kinds of limit, a ratio fills in no defaults.
            spec: { limits: [{ type: "Container", maxLimitRequestRatio: { cpu: "100", memory: "8" } }] },
        };
        await prepare([], namespace);
        await environment().api.kubectl(["apply", "-f", "-"], JSON.stringify(range));
        const limits = { limits: { cpu: "1" } };
        // Users must set the CPU limit themselves, for both members and helpers.
        const refused = /cpu max limit to request ratio per Container is 100, but no limit is specified/;
        await assert.rejects(dryRun({ namespace, backup, resources: limits }), refused);
        await assert.rejects(dryRun({ namespace, backup, helperResources: limits }), refused);
        const names = await dryRun({ namespace, backup, resources: limits, helperResources: limits });
        const pods = names.filter((name) => name.startsWith("pod/"));
        // The pods of a member, the rollout, the backup metrics, a scheduled backup, six other backup Jobs and two templates.
        assert.equal(pods.length, 12, names.join());
    });

    it("are accepted by a real API server for arbitrary arguments that pass validation", async () => {
        const validArgs = plausibleArgs.filter((args) => problemsOf(args).length === 0);
        const property = fc.property(validArgs, async (args) => void (await dryRun(args)));
        await fc.assert(property, { seed: SEED, numRuns: RUNS });
    });

    it("are accepted for borderline values and spellings that pass the preview", async () => {
        // No shrinking: each step would be a dry run.
        const property = fc.property(borderlineArgs, async (args) => void (await dryRun(args)));
        await fc.assert(property, { seed: SEED, numRuns: RUNS, endOnFailure: true });
    });

    it("are accepted with any schedule and time zone that pass the preview", async () => {
        const pod = { restartPolicy: "Never", containers: [{ name: "a", image: "a" }] };
        const cronJobs = (await fc.sample(borderlineTimes, { seed: SEED, numRuns: 300 })).map((times, n) => ({
            apiVersion: "batch/v1",
            kind: "CronJob",
            metadata: { name: `times-${n}`, namespace: "default" },
            spec: { ...times, jobTemplate: { spec: { template: { spec: pod } } } },
        }));
        const apply = ["apply", "--server-side", "--dry-run=server", "-o", "name", "-f", "-"];
        assert.equal((await environment().api.kubectl(apply, listOf(cronJobs))).trim().split("\n").length, 300);
    });

    it("have the types of the API server's schema in every field of pod", async () => {
        const openApi = await environment().api.kubectl(["get", "--raw", "/openapi/v3/api/v1"]);
        const { schemas } = (JSON.parse(openApi) as { components: { schemas: Record<string, Schema> } }).components;
        const podOf = (side: 0 | 1) => ({
            pod: everyField(schemas["io.k8s.api.core.v1.PodSpec"]!, schemas, side) as object,
        });
        assert.deepEqual(normalized(podOf(0)), podOf(1));
        assert.deepEqual(normalized(podOf(1)), podOf(1));
    });
});
