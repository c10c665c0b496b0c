/** A change of the storage class or a smaller size, under load. */
import assert from "node:assert/strict";

import { PROVISIONER } from "../../../../tools/dev-cluster/kubernetes/addons";
import { hashOfData, seed } from "../../../support/e2e/data";
import { kubectl, kubectlWith } from "../../../support/e2e/kubectl";
import { makeClusterAdmin } from "../../../support/e2e/team";
import { runbook, typed } from "../../../support/runbook";
import { waitFor } from "../../../support/shell/wait";
import type { Case } from "../case";
import { firstRestart, killJob, killLeader, upWithLeaderKilled } from "../interrupts";
import { nameOf, podInstances } from "../pods";
import { watched } from "../rollouts";
import type { World } from "../world";

/** Creates the class `fast`, and gives the deployer the permissions that a migration needs. */
async function prepareMigration({ stack }: World): Promise<string> {
    await makeClusterAdmin(stack.namespace);
    const storageClass = {
        apiVersion: "storage.k8s.io/v1",
        kind: "StorageClass",
        metadata: { name: "fast" },
        provisioner: PROVISIONER,
        volumeBindingMode: "WaitForFirstConsumer",
    };
    return kubectlWith(JSON.stringify(storageClass), "apply", "-f", "-");
}

/** A field of each member's PVC, by ordinal. */
async function pvcs(world: World, field: string): Promise<string[]> {
    const names = [0, 1, 2].map((ordinal) => `datadir-${nameOf(world, ordinal)}`);
    const text = await world.stack.kubectl(
        "get",
        "pvc",
        ...names,
        "--ignore-not-found",
        "-o",
        `jsonpath={.items[*]${field}}`,
    );
    return text.split(" ");
}

const classesOf = (world: World) => pvcs(world, ".spec.storageClassName");

/** The names of those volumes that exist. */
const existing = async (volumes: string[]) =>
    (await kubectl("get", "pv", ...volumes, "--ignore-not-found", "-o", "name")).split("\n").filter(Boolean);

const uidOfStatefulSet = ({ stack }: World) =>
    stack.kubectl("get", "statefulset", stack.name, "--ignore-not-found", "-o", "jsonpath={.metadata.uid}");

/** Asserts that `pulumi up` fails for that reason, and leaves the StatefulSet and its pods alone. */
async function failsHarmlessly(world: World, reason: RegExp, ...args: string[]): Promise<void> {
    const state = async () => [await uidOfStatefulSet(world), await podInstances(world)];
    const before = await state();
    const { ok, text } = await world.stack.up(...args);
    assert.ok(!ok, text);
    assert.match(text, reason);
    assert.deepEqual(await state(), before);
}

export const STORAGE_MIGRATION: Case[] = [
    {
        id: "80",
        title: "the storage class is changed as the manual says",
        injected: "etcd-cluster migrate storage with 200 MB of data",
        settings: { replicas: 3, deletePvcsOnDestroy: "true", pvcLabels: { team: "a" } },
        alone: true,
        run: async (world) => {
            const { stack, view } = world;
            await prepareMigration(world);
            // With the 20 MB of every case, which these keys overwrite.
            const hash = await seed(view, 180);
            const old = await pvcs(world, ".spec.volumeName");
            await stack.configure({ storageClass: "fast" });
            assert.match((await stack.preview()).text, /needs new volumes[^]*confirmStorageMigration 1Gi@fast/);
            await stack.unset("storageClass");

            const leader = await view.leader();
            let keptVolumes = 0;
            const countWhenTwoMoved = async () => {
                const moved = async () => (await classesOf(world)).filter((name) => name === "fast").length >= 2;
                await waitFor("two new volumes", moved, { limit: 900, interval: 2000 });
                keptVolumes = (await existing(old)).length;
            };
            const commands = () => typed(stack, ...runbook("Change the storage class"));
            const { fewest, order } = await watched(world, () => Promise.all([commands(), countWhenTwoMoved()]));
            assert.deepEqual(await classesOf(world), ["fast", "fast", "fast"]);
            assert.deepEqual([fewest, order.at(-1), keptVolumes], [2, nameOf(world, leader), 3]);
            assert.deepEqual(await pvcs(world, ".metadata.labels.team"), ["a", "a", "a"]);
            assert.ok(world.load.figures.gap <= 1500, `the write gap was ${world.load.figures.gap} ms`);
            await waitFor("the old volumes to be reclaimed", async () => (await existing(old)).length === 0);
            assert.equal(await hashOfData(view), hash);
            const { ok, text } = await stack.preview("--refresh", "--expect-no-changes");
            assert.ok(ok, text);
        },
    },
    {
        id: "80b",
        title: "a storage migration is refused, interrupted at each step, and reverted",
        injected:
            "a missing class; a quota below the database; --target; SIGKILL to pulumi while the StatefulSet is absent; the rollout's pod and the leader killed",
        settings: { replicas: 3 },
        alone: true,
        run: async (world) => {
            const { stack } = world;
            await prepareMigration(world);
            await stack.configure({ storageClass: "missing", confirmStorageMigration: "1Gi@missing" });
            await failsHarmlessly(world, /test volume cannot be provisioned.*"missing" not found/);
            await failsHarmlessly(
                world,
                /has not been checked|not specified in --target/,
                "--target",
                "**:StatefulSet::etcd",
            );

            await stack.configure({
                storageClass: "fast",
                storageSize: "900Mi",
                quotaBackendBytes: "16Mi",
                confirmStorageMigration: "900Mi@fast",
            });
            await failsHarmlessly(world, /more than 90% of the new quota of 16Mi/);
            await stack.unset("quotaBackendBytes");

            const instances = await podInstances(world);
            await stack.upUntil(() =>
                waitFor("no StatefulSet", async () => (await uidOfStatefulSet(world)) === "", {
                    limit: 300,
                    interval: 100,
                }),
            );
            assert.deepEqual([await uidOfStatefulSet(world), await podInstances(world)], ["", instances]);

            const restart = await firstRestart(world);
            const killed = restart().then(() => killJob(world, "rollout"));
            await assert.rejects(stack.resumeUp(), /pulumi up failed/);
            await killed;
            await world.healed();
            assert.deepEqual((await classesOf(world)).sort(), ["fast", "local-path", "local-path"]);

            for (const key of ["storageClass", "storageSize", "confirmStorageMigration"]) {
                await stack.unset(key);
            }
            await failsHarmlessly(world, /going back is a migration too[^]*confirmStorageMigration 1Gi/);
            await stack.configure({ confirmStorageMigration: "1Gi" });
            await upWithLeaderKilled(world);
            await stack.unset("confirmStorageMigration");
            await stack.upped();
            assert.deepEqual(await classesOf(world), ["local-path", "local-path", "local-path"]);
            assert.deepEqual(await pvcs(world, ".spec.resources.requests.storage"), ["1Gi", "1Gi", "1Gi"]);
        },
    },
    {
        id: "80c",
        title: "a storage migration is interrupted during its check, and while a member moves",
        injected: "the check's pod and the leader killed; SIGKILL to pulumi as the first member gives up its volume",
        settings: { replicas: 3 },
        alone: true,
        run: async (world) => {
            const { stack } = world;
            await prepareMigration(world);
            await stack.configure({ storageClass: "fast", confirmStorageMigration: "1Gi@fast" });
            const checkPod = () => stack.kubectl("get", "pods", "-l", `job-name=${stack.name}-storage`, "-o", "name");
            const interruptCheck = async () => {
                await waitFor("the check's pod", checkPod, { limit: 300, interval: 100 });
                await Promise.all([killJob(world, "storage"), killLeader(world)]);
            };
            await Promise.all([assert.rejects(stack.upped(), /pulumi up failed/), interruptCheck()]);
            assert.deepEqual(await classesOf(world), ["local-path", "local-path", "local-path"]);

            await stack.upUntil(await firstRestart(world));
            await stack.resumeUp();
            assert.deepEqual(await classesOf(world), ["fast", "fast", "fast"]);
        },
    },
];
