// The stand-in Kubernetes provider's decisions in a refresh and a deletion, against an API server in memory. The cases
// follow the official provider's source code.
import assert from "node:assert/strict";

import { parseSettings } from "../../../tools/dev-cluster/providers/kubernetes/config";
import type { Context } from "../../../tools/dev-cluster/providers/kubernetes/context";
import { read } from "../../../tools/dev-cluster/providers/kubernetes/read";
import { remove } from "../../../tools/dev-cluster/providers/kubernetes/remove";
import { ApiError, type Rest } from "../../../tools/dev-cluster/providers/kubernetes/rest";
import { findType, objectPath } from "../../../tools/dev-cluster/providers/kubernetes/types";
import { InitializationError, type Request } from "../../../tools/dev-cluster/providers/shared/provider";
import type { PlainObject } from "../../../tools/dev-cluster/providers/shared/values";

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
    async function deletion(type: string, annotations: PlainObject, fields?: PlainObject) {
        const seen = { policy: "", awaited: false };
        const rest: Rest = async ({ method, path, body }) => {
            if (method === "DELETE") {
                seen.policy = (body as { propagationPolicy: string }).propagationPolicy;
                return {};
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

    it("follows the annotations in the recorded inputs, not those that others added", async () => {
        const live = { metadata: { annotations: { ...SKIP_AWAIT, ...BACKGROUND } } };
        assert.deepEqual(await deletion(JOB, {}, live), { policy: "Foreground", awaited: true });
    });
});
