// Tests which resource options really stop Pulumi from modifying a ConfigMap that it creates and others write to. The
// stand-in must fail wherever the official provider does. Set `TEST_PLUGINS` to run this file against the official
// provider.
import assert from "node:assert/strict";
import * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";
import { operations, type Outcome, TestStack } from "../../support/e2e/engine";
import { kubectl, withNamespace } from "./namespace";

const CONFIG_MAP = "kubernetes:core/v1:ConfigMap";

/** The inputs that the program declares. An omitted field is not declared. */
interface Declared {
    data?: Record<string, string>;
    labels?: Record<string, string>;
    annotations?: Record<string, string>;
    options: pulumi.CustomResourceOptions;
}

const LABELS = { "app.kubernetes.io/name": "etcd", tier: "one" };
const ASKED = { "etcd-cluster/recover-from": "0 abc" };
const OLD: Declared = { data: { size: "3" }, labels: LABELS, options: { ignoreChanges: ["data"] } };

describe("Kubernetes provider: a ConfigMap whose data is ignored and written by others", function () {
    this.timeout(900_000);
    const namespace = withNamespace();
    let declared: Declared;
    let stack: TestStack;

    afterEach(async () => {
        const destroyed = await stack.destroy();
        assert.ok(destroyed.ok, destroyed.text);
        assert.equal(await kubectl("get", "configmap", "marker", "--ignore-not-found"), "");
        stack.remove();
    });

    async function make(first: Declared, config: Record<string, string> = {}): Promise<void> {
        declared = first;
        stack = await TestStack.create(
            () => {
                const { data, labels, annotations, options } = declared;
                const metadata = { name: "marker", namespace: namespace(), labels, annotations };
                new k8s.core.v1.ConfigMap("marker", { metadata, data }, options);
            },
            { config },
        );
        await does([], "create");
    }

    /** Changes the declared inputs, runs `up`, and asserts that the ConfigMap's operations equal `expected`. */
    async function does(change: Partial<Declared>[], ...expected: string[]): Promise<Outcome> {
        declared = Object.assign({}, declared, ...change);
        const preview = await stack.preview();
        assert.ok(preview.ok, preview.text);
        const up = await stack.up();
        assert.ok(up.ok, up.text);
        assert.deepEqual(operations(up, CONFIG_MAP), expected, up.text);
        return up;
    }

    const write = (data: Record<string, string>) =>
        kubectl("patch", "configmap", "marker", "--type=merge", "--patch", JSON.stringify({ data }));
    const live = async () => {
        const { metadata, data } = JSON.parse(await kubectl("get", "configmap", "marker", "--output", "json"));
        return { uid: metadata.uid as string, data: data as Record<string, string> | undefined };
    };

    /**
     * Reproduces format 1: creates the ConfigMap, writes to it with kubectl, then adds a recovery request annotation.
     */
    async function makePolluted(lines: Record<string, string>, config: Record<string, string> = {}): Promise<void> {
        await make(OLD, config);
        await write(lines);
        await does([{ annotations: ASKED }], "update");
    }

    const LINES = { formed: "one", "member-0": "started", "member-1": "started" };

    it("is replaced after a metadata update, because the update records other writers' keys as inputs", async () => {
        await makePolluted(LINES);
        const before = await live();
        assert.deepEqual(before.data, { size: "3", ...LINES });
        const up = await does([], "delete-replaced", "replace", "create-replacement");
        const replace = up.steps.find((step) => step.op === "replace");
        // The engine reports the keys in no fixed order.
        assert.deepEqual([...(replace?.keys ?? [])].sort(), ["data.member-0", "data.member-1"]);
        const after = await live();
        assert.notEqual(after.uid, before.uid);
        assert.deepEqual(after.data, { size: "3" });
    });

    it("is kept if no other writer's key has a hyphen, because ignoreChanges matches such keys", async () => {
        await makePolluted({ formed: "one", member_0: "started" });
        const before = await live();
        await does([], "same");
        await does([{ annotations: undefined }], "update");
        assert.deepEqual(await live(), before);
    });

    it("is kept after a refresh, which records only the program's keys", async () => {
        await makePolluted(LINES);
        const before = await live();
        const refreshed = await stack.refresh();
        assert.ok(refreshed.ok, refreshed.text);
        await does([], "same");
        assert.deepEqual(await live(), before);
    });

    it("loses the data written with kubectl when an update takes it over and does not send it", async () => {
        await make({ labels: LABELS, options: {} });
        await write(LINES);
        await does([{ annotations: ASKED }], "update");
        assert.equal((await live()).data, undefined);
    });

    const untouched: readonly [string, Declared][] = [
        ["data and metadata are ignored", { ...OLD, options: { ignoreChanges: ["data", "metadata"] } }],
        [
            "metadata is ignored and the program gives no data",
            { labels: LABELS, options: { ignoreChanges: ["metadata"] } },
        ],
    ];
    for (const [title, layout] of untouched) {
        it(`is never modified when ${title}`, async () => {
            await make(layout);
            await write(LINES);
            const before = await live();
            const changed = {
                labels: { tier: "two" },
                annotations: ASKED,
                ...(layout.data && { data: { size: "5" } }),
            };
            await does([changed], "same");
            await kubectl("label", "configmap", "marker", "tier=foreign", "--overwrite");
            await does([], "same");
            const refreshed = await stack.refresh();
            assert.ok(refreshed.ok, refreshed.text);
            assert.deepEqual(operations(refreshed, CONFIG_MAP), ["refresh"]);
            await does([{ labels: LABELS }], "same");
            const up = await stack.up({ refresh: true });
            assert.deepEqual(operations(up, CONFIG_MAP), ["refresh", "same"], up.text);
            assert.deepEqual(await live(), before);
        });
    }

    it("is kept despite recorded keys of other writers if the program declares no data and ignores the empty path", async () => {
        // The engine restores no old input for the empty path, so the inputs have no data, but the provider treats the
        // path as covering every field. The only remaining difference is `data` as a whole, which is ignored.
        await makePolluted(LINES);
        await write({ "member-1": "later" });
        const before = await live();
        const options = { ignoreChanges: ["", "metadata"] };
        await does([{ data: undefined, annotations: undefined, labels: { tier: "two" }, options }], "same");
        await does([], "same");
        const up = await stack.up({ refresh: true });
        assert.deepEqual(operations(up, CONFIG_MAP), ["refresh", "same"], up.text);
        await does([], "same");
        assert.deepEqual(await live(), before);
    });

    it("survives with deleteBeforeReplace: false, where the replacement fails until a refresh drops the recorded keys", async () => {
        await makePolluted(LINES);
        const before = await live();
        declared = { ...declared, options: { ignoreChanges: ["data", "metadata"], deleteBeforeReplace: false } };
        const refused = await stack.up();
        assert.ok(!refused.ok);
        assert.match(refused.text, /configmaps "marker" already exists/);
        assert.deepEqual(await live(), before);
        const refreshed = await stack.refresh();
        assert.ok(refreshed.ok, refreshed.text);
        await does([], "same");
        assert.deepEqual(await live(), before);
    });
});
