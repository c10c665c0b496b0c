// A recovery as in docs/disaster-recovery.md. Pulumi must preserve the data that pods write to the cluster-state
// ConfigMap, and the runbook must copy a snapshot to a volume intact.
import assert from "node:assert/strict";
import { createHash } from "crypto";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { diagnosed } from "../../support/e2e/cli";
import { hashOfData, seed } from "../../support/e2e/data";
import { volumeOf } from "../../support/e2e/disks";
import { EtcdView } from "../../support/e2e/etcd";
import { changed, EtcdStack } from "../../support/e2e/stack";
import { runbook, typed, typedIn } from "../../support/runbook";

/** Large enough to expose a truncated copy: a naive one transferred a hundredth of a snapshot of this size. */
const MEGABYTES = 24;
const TRIES = 5;

interface Recorded {
    type: string;
    inputs: Record<string, unknown>;
    outputs: { __inputs: Record<string, unknown>; metadata: { name: string } };
}

/**
 * Rewrites the stack's state as an older version recorded it. tests/e2e/plugins/ignored-data.test.ts covers the
 * provider's side.
 */
async function spoil(stack: EtcdStack, initialClusterSize: string, live: object): Promise<void> {
    const state = JSON.parse(await stack.exported()) as { deployment: { resources: Recorded[] } };
    const { resources } = state.deployment;
    const component = resources.find(({ type }) => type === "etcd:index:EtcdCluster")!;
    assert.ok(component.inputs.marker);
    delete component.inputs.marker;
    const clusterState = resources.find(({ outputs }) => outputs?.metadata?.name === `${stack.name}-formation`)!;
    clusterState.inputs.data = { initialClusterSize };
    clusterState.outputs.__inputs.data = live;
    await stack.imported(JSON.stringify(state));
}

describe("manual recovery", () => {
    it("raises the revision of a rolled-back volume when the doctor's advice accepts it", () =>
        EtcdStack.with({ replicas: 1 }, async (stack) => {
            await stack.upped();
            const view = await EtcdView.of(stack);
            const hash = await seed(view, 1);
            const seen = await view.revision();
            await stack.kubectl("scale", "statefulset", stack.name, "--replicas=0");
            await stack.kubectl("wait", "pod", `${stack.name}-0`, "--for=delete", "--timeout=180s");
            // The epoch is all that tells a pod that its volume was rolled back.
            fs.writeFileSync(path.join(await volumeOf(stack, 0), "epoch"), "1\n");
            await stack.kubectl("scale", "statefulset", stack.name, "--replicas=1");

            await typed(stack, (await diagnosed(stack, "volume-rolled-back")).next);
            await view.complete(1);
            assert.equal(await hashOfData(view), hash);
            assert.ok((await view.revision()) > seen + 1e9, "the revision must jump ahead");
        }));

    it("preserves the cluster-state ConfigMap when a request is set and unset or a label is added", async () => {
        await EtcdStack.with({ replicas: 1 }, async (stack) => {
            await stack.upped();
            const view = await EtcdView.of(stack);
            const identity = BigInt(await view.clusterId()).toString(16);
            const clusterState = async () => {
                const json = await stack.kubectl("get", "configmap", `${stack.name}-formation`, "-o", "json");
                const { metadata, data } = JSON.parse(json);
                // Every completed rollout may rewrite this key.
                delete data["rolled-out"];
                return { uid: metadata.uid, data };
            };
            const before = await clusterState();
            assert.equal(before.data.formed, identity);

            await stack.configure({ recoverFrom: 0 });
            const asked = await stack.up();
            assert.equal(asked.ok, false);
            assert.match(asked.text, /refused to recover from ordinal 0: the cluster has a quorum/);
            const refused = await clusterState();
            assert.match(refused.data["recovery-refused"], /^0 \w+$/);
            assert.deepEqual(refused, {
                ...before,
                data: { ...before.data, "recovery-refused": refused.data["recovery-refused"] },
            });
            await stack.unset("recoverFrom");
            for (const outcome of [await stack.upped(), await stack.upped("--refresh"), await stack.refresh()]) {
                assert.ok(outcome.ok, outcome.text);
                assert.deepEqual(await clusterState(), refused, outcome.text);
            }
            await stack.kubectl("label", "configmap", `${stack.name}-formation`, "team=platform");
            assert.deepEqual(changed(await stack.upped("--refresh")), {});
            assert.deepEqual(await clusterState(), refused);

            // Older versions created the cluster-state ConfigMap with data, and an update recorded what the pods had
            // written.
            await spoil(stack, before.data.initialClusterSize, refused.data);
            const healed = await stack.upped();
            assert.deepEqual(changed(healed), { update: 1 }, healed.text);
            assert.deepEqual(await clusterState(), refused);
            for (const outcome of [await stack.upped(), await stack.upped("--refresh")]) {
                assert.deepEqual(changed(outcome), {}, outcome.text);
                assert.deepEqual(await clusterState(), refused);
            }
            await view.settled(1);

            await seed(view, MEGABYTES);
            const [take] = runbook("Restore a snapshot file", "docs/disaster-recovery.md") as [string];
            const put = "etcd-cluster snapshot upload snapshot.db";
            const directory = fs.mkdtempSync(path.join(os.tmpdir(), "snapshot-"));
            try {
                assert.match(await typedIn(directory, stack, take), /^saved /m);
                const content = fs.readFileSync(path.join(directory, "snapshot.db"));
                const file = ["/toolbox/sha256sum", "/var/run/etcd/snapshot.db"];
                for (let i = 0; i < TRIES; i++) {
                    assert.match(await typedIn(directory, stack, put), /^uploaded /m);
                    const there = await stack.kubectl("exec", `${stack.name}-0`, "-c", "etcd", "--", ...file);
                    assert.equal(there.split(" ")[0], createHash("sha256").update(content).digest("hex"));
                }
            } finally {
                fs.rmSync(directory, { recursive: true });
            }
        });
    });
});
