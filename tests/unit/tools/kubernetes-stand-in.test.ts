// The stand-in Kubernetes provider's decisions, against an API server in memory. The cases follow
// the official provider's source code.
import assert from "node:assert/strict";

import { check } from "../../../tools/dev-cluster/providers/kubernetes/check";
import { parseSettings } from "../../../tools/dev-cluster/providers/kubernetes/config";
import { awaitReady, type Context, targetOf } from "../../../tools/dev-cluster/providers/kubernetes/context";
import { diff } from "../../../tools/dev-cluster/providers/kubernetes/diff";
import { read } from "../../../tools/dev-cluster/providers/kubernetes/read";
import { remove } from "../../../tools/dev-cluster/providers/kubernetes/remove";
import { ApiError, type Rest } from "../../../tools/dev-cluster/providers/kubernetes/rest";
import { findType, objectPath } from "../../../tools/dev-cluster/providers/kubernetes/types";
import { ownReadiness } from "../../../tools/dev-cluster/providers/kubernetes/wait-for";
import { InitializationError, type Request } from "../../../tools/dev-cluster/providers/shared/provider";
import { type PlainObject, type Properties, Secret, Unknown } from "../../../tools/dev-cluster/providers/shared/values";

const JOB = "kubernetes:batch/v1:Job";
const STATEFUL_SET = "kubernetes:apps/v1:StatefulSet";
const DEPLOYMENT = "kubernetes:apps/v1:Deployment";
const SERVICE = "kubernetes:core/v1:Service";

const SKIP_AWAIT = { "pulumi.com/skipAwait": "true" };
const WAIT_FOR_UID = { "pulumi.com/waitFor": "jsonpath={.metadata.uid}" };

function contextOf(rest: Rest): Context {
    const silent = async () => undefined;
    return {
        cluster: { settings: parseSettings({}), defaultNamespace: "default", rest, why: "" },
        log: { log: silent, status: silent },
        cancelled: new AbortController().signal,
    };
}

/** An object named ns/it with those annotations in its inputs, and a request for it. `fields` exist only live. */
function recorded(type: string, annotations: PlainObject, fields: PlainObject = {}) {
    const { apiVersion, kind } = findType(type);
    const inputs = { apiVersion, kind, metadata: { name: "it", namespace: "ns", annotations } };
    const metadata = { ...inputs.metadata, uid: "uid", generation: 1, ...(fields["metadata"] as PlainObject) };
    const live = { ...inputs, ...fields, metadata };
    const request: Request = {
        urn: `urn:pulumi:test::test::${type}::it`,
        type,
        name: "it",
        id: "ns/it",
        preview: false,
        timeout: 0,
        ignoreChanges: [],
        olds: { ...live, __inputs: inputs },
        oldInputs: inputs,
        news: {},
        seed: new Uint8Array(),
    };
    return { live, request };
}

/** Returns why a refresh finds the object unhealthy, or undefined. `others` maps URL paths to responses. */
async function refresh(
    type: string,
    annotations: PlainObject,
    fields: PlainObject,
    others: Record<string, PlainObject> = {},
): Promise<string | undefined> {
    const { live, request } = recorded(type, annotations, fields);
    const responses = { ...others, [objectPath(findType(type), "ns", "it")]: live };
    const rest: Rest = async ({ path }) => responses[path] ?? Promise.reject(new ApiError(404, "NotFound", path));
    try {
        assert.ok(await read(contextOf(rest), request));
        return undefined;
    } catch (error) {
        assert.ok(error instanceof InitializationError, String(error));
        return [error.message, ...error.reasons].join("\n");
    }
}

describe("a refresh with the stand-in Kubernetes provider", () => {
    it("finds an incomplete Job unhealthy despite waitFor, but not with skipAwait", async () => {
        const suspended = { spec: { suspend: true } };
        for (const annotations of [{}, WAIT_FOR_UID]) {
            assert.match(String(await refresh(JOB, annotations, suspended)), /failed to initialize/);
        }
        assert.equal(await refresh(JOB, SKIP_AWAIT, suspended), undefined);
        assert.equal(await refresh(JOB, { ...SKIP_AWAIT, ...WAIT_FOR_UID }, suspended), undefined);
    });

    it("finds a completed Job healthy even if it was suspended afterwards", async () => {
        const status = { startTime: "2026-01-01T00:00:00Z", conditions: [{ type: "Complete", status: "True" }] };
        assert.equal(await refresh(JOB, WAIT_FOR_UID, { spec: { suspend: true }, status }), undefined);
    });

    it("requires every pod of an OnDelete StatefulSet to be Ready, on any revision", async () => {
        const withReady = (readyReplicas: number) => ({
            metadata: { generation: 2 },
            spec: { replicas: 3, updateStrategy: { type: "OnDelete" } },
            status: { observedGeneration: 2, replicas: 3, readyReplicas, currentRevision: "a", updateRevision: "b" },
        });
        assert.equal(await refresh(STATEFUL_SET, WAIT_FOR_UID, withReady(3)), undefined);
        assert.match(String(await refresh(STATEFUL_SET, WAIT_FOR_UID, withReady(2))), /2 out of 3 replicas/);
        assert.equal(await refresh(STATEFUL_SET, SKIP_AWAIT, withReady(2)), undefined);
    });

    it("requires a Deployment to be available and rolled out, unless it has skipAwait", async () => {
        const healthy = { revision: "2", available: "True", reason: "NewReplicaSetAvailable", ready: 1, owner: "uid" };
        const refreshWith = (change: Partial<typeof healthy>, annotations: PlainObject = WAIT_FOR_UID) => {
            const { revision, available, reason, ready, owner } = { ...healthy, ...change };
            const revised = (number: string) => ({ annotations: { "deployment.kubernetes.io/revision": number } });
            const conditions: PlainObject[] = [
                { type: "Available", status: available },
                { type: "Progressing", status: "True", reason },
            ];
            const replicaSet = (number: string, readyReplicas: number) => ({
                metadata: { ...revised(number), ownerReferences: [{ uid: owner }] },
                spec: { replicas: 1 },
                status: { readyReplicas },
            });
            const items = [replicaSet("0", 1), replicaSet(revision, ready)];
            const fields = { metadata: revised(revision), status: { conditions } };
            return refresh(DEPLOYMENT, annotations, fields, { "/apis/apps/v1/namespaces/ns/replicasets": { items } });
        };
        assert.equal(await refreshWith({}), undefined);
        assert.equal(await refreshWith({ revision: "1", reason: "ReplicaSetUpdated" }), undefined);
        assert.match(String(await refreshWith({ reason: "ReplicaSetUpdated" })), /rollout has not finished/);
        assert.match(String(await refreshWith({ available: "False" })), /not Available/);
        assert.match(String(await refreshWith({ ready: 0 })), /0 of 1 pods/);
        assert.match(String(await refreshWith({ owner: "other" })), /no ReplicaSet/);
        assert.equal(await refreshWith({ available: "False", ready: 0 }, SKIP_AWAIT), undefined);
    });

    it("finds a Service unhealthy with an unready endpoint or without its load balancer", async () => {
        const spec = { selector: { app: "it" } };
        const subsets = [{ addresses: [{ ip: "192.0.2.1" }], notReadyAddresses: [{ ip: "192.0.2.2" }] }];
        const unready = { "/api/v1/namespaces/ns/endpoints/it": { subsets } };
        assert.match(String(await refresh(SERVICE, WAIT_FOR_UID, { spec }, unready)), /192\.0\.2\.2 is not ready/);
        assert.equal(await refresh(SERVICE, SKIP_AWAIT, { spec }, unready), undefined);
        assert.equal(await refresh(SERVICE, {}, { spec: { ...spec, clusterIP: "None" } }, unready), undefined);
        assert.equal(await refresh(SERVICE, {}, { spec }), undefined, "it needs no endpoints");

        const balanced = { spec: { ...spec, type: "LoadBalancer" } };
        assert.match(String(await refresh(SERVICE, WAIT_FOR_UID, balanced)), /not allocated an IP address/);
        const status = { loadBalancer: { ingress: [{ ip: "192.0.2.3" }] } };
        assert.equal(await refresh(SERVICE, WAIT_FOR_UID, { ...balanced, status }), undefined);
    });

    it("finds other kinds healthy even if their waitFor condition is not met", async () => {
        for (const type of ["kubernetes:cert-manager.io/v1:Certificate", "kubernetes:batch/v1:CronJob"]) {
            assert.equal(await refresh(type, { "pulumi.com/waitFor": "condition=Ready" }, {}), undefined, type);
        }
    });
});

describe("a deletion with the stand-in Kubernetes provider", () => {
    /** Returns the propagation policy that the provider sent, and whether it then checked that the object is gone. */
    async function deletion(type: string, annotations: PlainObject, fields?: PlainObject, allowed = true) {
        const seen = { policy: "", awaited: false };
        const rest: Rest = async ({ method, path, body }): Promise<PlainObject> => {
            if (method === "DELETE") {
                seen.policy = (body as { propagationPolicy: string }).propagationPolicy;
                return {};
            }
            if (method === "POST") {
                return { status: { allowed } };
            }
            seen.awaited = true;
            throw new ApiError(404, "NotFound", path);
        };
        await remove(contextOf(rest), recorded(type, annotations, fields).request);
        return seen;
    }
    const BACKGROUND = { "pulumi.com/deletionPropagationPolicy": "background" };

    it("is in the foreground and awaited by default, and each annotation changes only one of the two", async () => {
        assert.deepEqual(await deletion(JOB, WAIT_FOR_UID), { policy: "Foreground", awaited: true });
        assert.deepEqual(await deletion(JOB, BACKGROUND), { policy: "Background", awaited: true });
        assert.deepEqual(await deletion(JOB, SKIP_AWAIT), { policy: "Foreground", awaited: false });
    });

    it("is awaited despite skipAwait, except for workloads and namespaces", async () => {
        for (const type of [SERVICE, "kubernetes:core/v1:ConfigMap", "kubernetes:batch/v1:CronJob"]) {
            assert.ok((await deletion(type, SKIP_AWAIT)).awaited, type);
        }
        for (const type of [DEPLOYMENT, STATEFUL_SET, "kubernetes:core/v1:Pod", "kubernetes:core/v1:Namespace"]) {
            assert.ok(!(await deletion(type, SKIP_AWAIT)).awaited, type);
        }
    });

    it("needs permission to list and watch the kind, unless it is not awaited", async () => {
        await assert.rejects(deletion("kubernetes:core/v1:Secret", {}, {}, false), /may not list secrets/);
        await deletion(DEPLOYMENT, SKIP_AWAIT, {}, false);
    });

    it("follows the annotations in the recorded inputs, not those that others added", async () => {
        const live = { metadata: { annotations: { ...SKIP_AWAIT, ...BACKGROUND } } };
        assert.deepEqual(await deletion(JOB, {}, live), { policy: "Foreground", awaited: true });
    });
});

const METADATA = { name: "it", namespace: "ns" };
const noServer: Rest = () => Promise.reject(new Error("unexpected request"));

function checked(type: string, news: Properties): Properties {
    const request = { ...recorded(type, {}).request, olds: {}, news: { metadata: METADATA, ...news } };
    return check(request, contextOf(noServer).cluster).inputs;
}

describe("the inputs that the stand-in Kubernetes provider records", () => {
    const podWith = (memory: string, more: Properties = {}) => ({
        containers: [{ name: "main", resources: { limits: { memory } }, ...more }],
        volumes: [{ name: "scratch", emptyDir: {} }],
        automountServiceAccountToken: false,
    });
    const given = { ...podWith("1024Mi", { workingDirectory: "/", args: [] }), nodeSelector: {} };
    const POD = "kubernetes:core/v1:Pod";

    it("lack misspelled fields and empty lists and maps, and have canonical quantities, even inside a secret", () => {
        assert.deepEqual(checked(POD, { spec: given })["spec"], podWith("1Gi"));
        assert.deepEqual(checked(POD, { spec: new Secret(given) })["spec"], new Secret(podWith("1Gi")));
    });

    it("are not normalized for a custom resource, or while any value is unknown", () => {
        assert.deepEqual(checked("kubernetes:cert-manager.io/v1:Issuer", { spec: given })["spec"], given);
        const metadata = { ...METADATA, labels: new Unknown() };
        assert.deepEqual(checked(POD, { metadata, spec: given })["spec"], given);
    });

    it("have the default namespace in place of an unknown one", () => {
        const metadata = { name: "it", namespace: new Unknown() };
        assert.deepEqual(checked(POD, { metadata })["metadata"], { name: "it", namespace: "default" });
    });

    it("keep a Secret's data secret, but not its metadata", () => {
        const metadata = { ...METADATA, name: new Secret("it") };
        const inputs = checked("kubernetes:core/v1:Secret", { metadata, data: { key: "" } });
        assert.deepEqual([inputs["metadata"], inputs["data"]], [METADATA, new Secret({ key: "" })]);
    });
});

describe("a diff with the stand-in Kubernetes provider", () => {
    /** Returns "same", "update" or "replace". `drift` overrides fields of the live object. */
    async function operation(type: string, before: Properties, after: Properties, drift: Properties = {}) {
        const inputs = checked(type, before);
        const olds = { ...inputs, ...drift, __inputs: inputs };
        const request = { ...recorded(type, {}).request, olds, news: checked(type, after) };
        const { changes, replaceFor = [] } = await diff(
            contextOf(async () => ({})),
            request,
        );
        const found = Object.values(changes);
        const isReplaced = replaceFor.length > 0 || found.some((change) => change.replace);
        return isReplaced ? "replace" : found.length > 0 ? "update" : "same";
    }

    it("replaces for an unknown object only if that had an immutable field", async () => {
        const unknown = { spec: new Unknown() };
        assert.equal(await operation(SERVICE, { spec: { type: "NodePort" } }, unknown), "update");
        assert.equal(await operation(SERVICE, { spec: { clusterIP: "None" } }, unknown), "replace");
    });

    it("does not replace a Job for an added empty list", async () => {
        const job = (pod: Properties) => ({ spec: { template: { spec: { restartPolicy: "Never", ...pod } } } });
        assert.equal(await operation(JOB, job({}), job({ initContainers: [] })), "same");
    });

    it("overlooks strings that another writer appended to a list", async () => {
        const role = (...verbs: string[]) => ({ rules: [{ verbs }] });
        const withLive = (live: Properties) =>
            operation("kubernetes:rbac.authorization.k8s.io/v1:Role", role("get"), role("get"), live);
        assert.equal(await withLive(role("get", "delete")), "same");
        assert.equal(await withLive(role("delete", "get")), "update");
    });

    it("ignores replaceUnready while another annotation is unknown", async () => {
        const job = (note: string | Unknown) => ({
            metadata: { ...METADATA, annotations: { "pulumi.com/replaceUnready": "true", note } },
        });
        assert.equal(await operation(JOB, job("old"), job("new")), "replace");
        assert.equal(await operation(JOB, job("old"), job(new Unknown())), "update");
    });
});

describe("a wait with the stand-in Kubernetes provider", () => {
    it("accepts a JSONPath only once the controller has observed the current generation", async () => {
        const annotations = { "pulumi.com/waitFor": "jsonpath={.status.observedGeneration}" };
        const judge = ownReadiness({ metadata: { annotations } })!;
        const isDone = async (observedGeneration: number) =>
            (await judge({ metadata: { generation: 2 }, status: { observedGeneration } })).done;
        assert.deepEqual([await isDone(1), await isDone(2)], [false, true]);
    });

    it("outlasts a Job's timeout unless that is short", async () => {
        const now = Date.now;
        /** The Job is still running after an hour, and complete at the next poll. */
        function wait(seconds: number) {
            const { live, request } = recorded(JOB, { "pulumi.com/timeoutSeconds": String(seconds) });
            const status = { startTime: "2026-01-01T00:00:00Z", conditions: [{ type: "Complete", status: "True" }] };
            let hours = 0;
            Date.now = () => now() + hours * 3600_000;
            const context = contextOf(async ({ path }): Promise<PlainObject> => {
                const isJob = path.endsWith("/jobs/it");
                return !isJob ? { status: { allowed: true } } : hours++ === 0 ? live : { ...live, status };
            });
            return awaitReady(context, request, targetOf(context, request, "ns", "it"), live);
        }
        try {
            await wait(1800);
            await assert.rejects(wait(20), /timed out/);
        } finally {
            Date.now = now;
        }
    });
});
