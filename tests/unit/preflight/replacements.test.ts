// Which objects an update replaces, and how a client's Secret avoids that.
import assert from "node:assert/strict";

import type { V1Job } from "@kubernetes/client-node";
import type * as pulumi from "@pulumi/pulumi";

import { apiServerOf } from "../../../components/etcd-cluster/update/api/api-server";
import { planInPlace } from "../../../components/etcd-cluster/update/patches/secret-data";
import { isDataReplaced, isJobReplaced } from "../../../components/etcd-cluster/update/preflight/false-conflicts";
import { known } from "../../../components/etcd-cluster/util/awaiting";
import { unknownOutput } from "../../../components/etcd-cluster/util/sdk-internals";
import { ApiServerStub, failure } from "../../support/unit/api-server";

describe("a preview expects the replacement", () => {
    it("of a Job with another template, and of an awaited one that has not succeeded", () => {
        const job = (annotations = {}, succeeded = 0): V1Job => ({
            metadata: { annotations: { "etcd-cluster/template-hash": "same", ...annotations } },
            status: { succeeded },
        });
        const awaited = { "pulumi.com/replaceUnready": "true" };
        assert.equal(isJobReplaced(job(), "same"), false);
        assert.equal(isJobReplaced(job(awaited, 1), "same"), false);
        assert.equal(isJobReplaced(job(awaited, 1), "other"), true);
        assert.equal(isJobReplaced(job(awaited), "same"), true);
    });

    it("of an object with other data, unless someone else has written that", () => {
        const writtenBy = (manager: string) => ({
            metadata: { managedFields: [{ manager, fieldsV1: { "f:data": {} } }] },
            data: { key: "old" },
        });
        assert.equal(isDataReplaced(writtenBy("pulumi-kubernetes"), { data: { key: "old" } }), false);
        assert.equal(isDataReplaced(writtenBy("pulumi-kubernetes"), { data: { key: "new" } }), true);
        assert.equal(isDataReplaced(writtenBy("kubectl-edit"), { data: { key: "new" } }), false);
    });
});

describe("a client's Secret", () => {
    const server = new ApiServerStub();
    before(() => server.start());
    after(() => server.stop());

    const COUNTER = "etcd-cluster/data-changes";
    const OLD = { username: "b2xk", password: "b2xk", "ca.crt": "Y2E=" };
    const NEW = { username: "bmV3", "ca.crt": "Y2E=" };
    const LIVE = { type: "Opaque", data: OLD };

    async function plan(live: object, data: Record<string, pulumi.Input<string>>) {
        server.answer = () => live;
        const api = await apiServerOf({ kubeconfig: server.kubeconfig, context: "stub" });
        const metadata = { name: "db-client-app", namespace: "apps", labels: {} };
        const { args, opts } = await planInPlace(api, "app", { metadata, type: "Opaque", data });
        const [hook] = (opts.hooks?.beforeUpdate ?? []) as pulumi.ResourceHook[];
        const write = async () => hook!.callback({} as pulumi.ResourceHookArgs);
        return { annotations: await known(args.metadata.annotations), ignored: opts.ignoreChanges, write };
    }

    it("keeps its inputs while its data stays, so an upgrade does not touch it", async () => {
        assert.equal((await plan(LIVE, OLD)).annotations, undefined);
        const counted = { ...LIVE, metadata: { annotations: { [COUNTER]: "4" } } };
        assert.deepEqual((await plan(counted, OLD)).annotations, { [COUNTER]: "4" });
        assert.deepEqual((await plan(counted, NEW)).annotations, { [COUNTER]: "5" });
    });

    it("gets new data in one request, which also removes keys", async () => {
        const { annotations, ignored, write } = await plan(LIVE, NEW);
        assert.deepEqual([annotations, ignored], [{ [COUNTER]: "1" }, ["data"]]);
        await write();
        const { line, body } = server.requests.at(-1)!;
        assert.equal(line, "PATCH /api/v1/namespaces/apps/secrets/db-client-app?fieldManager=etcd-cluster");
        assert.deepEqual(body, [{ op: "add", path: "/data", value: NEW }]);
    });

    it("fails the update if its data cannot be written, or is unknown", async () => {
        const { write } = await plan(LIVE, NEW);
        server.answer = () => failure(403, "Forbidden", "denied by a policy");
        await assert.rejects(write(), /db-client-app keeps its data: denied by a policy/);
        const unknown = await plan(LIVE, { username: unknownOutput() });
        assert.deepEqual(unknown.annotations, { [COUNTER]: "1" });
        await assert.rejects(unknown.write(), /not known/);
    });

    it("is left to the provider if it cannot be read, or changed in place", async () => {
        assert.equal((await plan(failure(403, "Forbidden"), NEW)).ignored, undefined);
        assert.equal((await plan({ ...LIVE, type: "kubernetes.io/tls" }, NEW)).ignored, undefined);
        assert.equal((await plan({ ...LIVE, data: { ...OLD, "my-key": "eA==" } }, NEW)).ignored, undefined);
        assert.deepEqual((await plan(failure(404, "NotFound"), NEW)).ignored, ["metadata.annotations"]);
    });
});
