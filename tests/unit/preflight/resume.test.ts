// What the program does about the objects that an interrupted update has left. tests/chaos/cancel has the real kills.
import assert from "node:assert/strict";
import { mock } from "node:test";
import timers from "timers/promises";

import * as pulumi from "@pulumi/pulumi";

import { apiServerOf } from "../../../components/etcd-cluster/update/api/api-server";
import { Journal } from "../../../components/etcd-cluster/update/resume/journal";
import { Resumption } from "../../../components/etcd-cluster/update/resume";
import { isFirstUpdate } from "../../../components/etcd-cluster/update/engine/history";
import { ApiServerStub, failure } from "../../support/unit/api-server";
import { mockEngine } from "../../support/unit/mocks";
import { optionsOf } from "../../support/unit/options";

const KINDS = ["Job", "Service", "Secret", "StatefulSet"];
const labels = { "k8s-app": "db" };

describe("an object that exists before Pulumi creates it", () => {
    const server = new ApiServerStub();
    const deletions = () => server.requests.filter(({ line }) => line.startsWith("DELETE"));

    before(() => server.start());
    after(() => server.stop());
    beforeEach(() => {
        let now = 0;
        mock.method(timers, "setTimeout", async (ms: number) => void (now += ms));
        mock.method(performance, "now", () => now);
    });
    afterEach(() => mock.restoreAll());

    /** Runs the hook, or with `reverted` the cleanup. Returns whether the object was deleted. */
    async function isDeleted(
        kind: string,
        {
            name = "db-x",
            noted = true,
            preview = false,
            reverted = false,
            live = {},
            pods = (): object => ({ items: [] }),
        } = {},
    ): Promise<boolean> {
        mockEngine({}, preview);
        const object = { apiVersion: "v1", kind, metadata: { name, namespace: "default", labels } };
        const metadata = { ...object.metadata, uid: "u1", managedFields: [{ manager: "pulumi-kubernetes" }], ...live };
        const resources = KINDS.map((each) => ({ kind: each, name: each, namespaced: true }));
        server.answer = ({ line }) => {
            if (line.includes("/pods")) {
                return pods();
            }
            if (!line.startsWith("GET") || !line.includes(name)) {
                return { resources };
            }
            const spec = { activeDeadlineSeconds: 60 };
            return deletions().length > 0 ? failure(404, "NotFound") : { ...object, metadata, spec };
        };
        const api = await apiServerOf({ kubeconfig: server.kubeconfig, context: "stub" });
        const journal = (await Journal.read(api, { name: "db-formation", namespace: "default" }))!;
        await (noted && journal.beginCreation({ ...object, resource: "any" }));
        server.requests = [];
        const context = { options: optionsOf({ name: "db" }), secrets: Promise.resolve([]) };
        const resumption = new Resumption("etcd", () => context as never);
        Object.assign(resumption, { journal: Promise.resolve(journal) });
        await (reverted
            ? resumption.removeUndesired({ id: "applied" } as never)
            : resumption["beforeCreate"]({ newInputs: object } as unknown as pulumi.ResourceHookArgs));
        return deletions().length > 0;
    }

    it("is deleted by its UID if this stack began to create it, also when the change is reverted", async () => {
        for (const reverted of [false, true]) {
            assert.ok(await isDeleted("Service", { reverted }));
            assert.deepEqual(deletions()[0]!.body, { preconditions: { uid: "u1" }, propagationPolicy: "Foreground" });
        }
    });

    it("stays without a note, as with --replace, unless it is a Job", async () => {
        assert.ok(!(await isDeleted("Service", { noted: false })));
        assert.ok(await isDeleted("Job", { noted: false }));
    });

    it("stays if it has another owner, and in a preview", async () => {
        for (const reverted of [false, true]) {
            assert.ok(!(await isDeleted("Job", { reverted, live: { labels: { "k8s-app": "other" } } })));
            assert.ok(!(await isDeleted("Job", { reverted, live: { managedFields: [{ manager: "kubectl" }] } })));
            await isDeleted("Job", { reverted, preview: true });
            assert.ok(server.requests.every(({ line }) => line.startsWith("GET")));
        }
    });

    it("gets a printed command if it is the StatefulSet, or a Secret that may be in use", async () => {
        await assert.rejects(isDeleted("StatefulSet"), / -- -n default delete statefulset db-x --cascade=orphan/);
        assert.ok(!(await isDeleted("StatefulSet", { reverted: true })));
        const mounting = { items: [{ spec: { volumes: [{ secret: { secretName: "db-x" } }] } }] };
        for (const answer of [mounting, failure(403, "Forbidden")]) {
            await assert.rejects(isDeleted("Secret", { pods: () => answer }), /delete secret db-x && pulumi up/);
            assert.ok(!(await isDeleted("Secret", { pods: () => answer, reverted: true })));
        }
        assert.ok(await isDeleted("Secret"));
    });

    it("is deleted only after it was seen to end, if it is a restore", async () => {
        const placing = (state: object) => ({ items: [{ status: { containerStatuses: [{ name: "place", state }] } }] });
        const answers = [placing({ running: {} }), failure(500, "InternalError"), placing({ terminated: {} })];
        assert.ok(await isDeleted("Job", { name: "db-restore", pods: () => answers.shift()! }));
        assert.deepEqual(answers, []);
        await assert.rejects(
            isDeleted("Job", { name: "db-restore", pods: () => placing({ running: {} }) }),
            /not ended/,
        );
        assert.deepEqual(deletions(), []);
    });
});

describe("a stack whose first update was killed at once", () => {
    it("is still new, unlike an older stack that has lost its namespace", () => {
        const history = { urn: "", isNew: false };
        assert.ok(isFirstUpdate(history, true));
        assert.ok(isFirstUpdate({ ...history, previousInputs: { format: 6 } }, true));
        assert.ok(!isFirstUpdate({ ...history, previousInputs: {} }, true));
        assert.ok(!isFirstUpdate(history, undefined));
    });
});
