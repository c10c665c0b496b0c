/** Runs `pulumi destroy` on five initial members, then `pulumi up` with all, some or none of their volumes kept. */
import assert from "node:assert/strict";

import { EtcdView } from "../../../support/e2e/etcd";
import { etcdOf } from "../../../support/e2e/processes";
import { printedKeepStep, typed } from "../../../support/runbook";
import { login, readPrefix } from "../../../support/shell/client";
import { waitFor } from "../../../support/shell/wait";
import type { Case } from "../case";
import { describes, podOf, renewed } from "../pods";
import type { World } from "../world";

const settings = { replicas: 5, initialClusterSize: 5 };

/** Deletes only the PVCs of `lost`. */
async function destroyed(world: World, lost: number[]): Promise<void> {
    const outcome = await world.stack.destroy();
    assert.ok(outcome.ok, outcome.text);
    const claims = lost.map((ordinal) => `datadir-${world.stack.name}-${ordinal}`);
    if (claims.length > 0) {
        await world.stack.kubectl("delete", "pvc", ...claims);
    }
}

/** Sets the value that the preview prints. It prints none if an earlier case on this stack has confirmed the same PVCs. */
async function confirmVolumes({ stack }: World): Promise<void> {
    const { ok, text } = await stack.preview();
    if (!ok) {
        await typed(stack, printedKeepStep(text).replace(" && pulumi up", ""));
    }
}

/** Runs `pulumi up` and refreshes the view, because the clients need the new CA and password. */
async function revived(world: World): Promise<void> {
    await world.stack.upped();
    world.view = await EtcdView.of(world.stack);
    world.addPassword(world.view.password);
}

const formed = ({ stack }: World) =>
    stack.kubectl("get", "configmap", `${stack.name}-formation`, "-o", "jsonpath={.data.formed}");

/** Whether ordinals 0 to 2 all report that they wait for a higher ordinal's disk, which is not known to be empty. */
async function waitForOthers({ stack }: World): Promise<boolean> {
    for (const ordinal of [0, 1, 2]) {
        const text = await stack.kubectl("describe", "pod", `${stack.name}-${ordinal}`);
        if (!/WAITING to bootstrap.*PersistentVolumeClaim datadir-\S+-[34] has no pod and may hold data/.test(text)) {
            return false;
        }
    }
    return true;
}

export const DESTROY_AND_RECREATE: Case[] = [
    {
        id: "12b",
        title: "five members are destroyed and come back, all disks kept",
        injected: "pulumi destroy, confirmKeptVolumes, pulumi up",
        settings,
        quiet: true,
        run: async (world) => {
            await destroyed(world, []);
            await confirmVolumes(world);
            await revived(world);
            await world.kept();
        },
    },
    {
        id: "12c",
        title: "five members are destroyed and come back, three disks kept",
        injected: "pulumi destroy, kubectl delete pvc of ordinals 0 and 3, confirmKeptVolumes, pulumi up",
        settings,
        quiet: true,
        run: async (world) => {
            await destroyed(world, [0, 3]);
            await confirmVolumes(world);
            await revived(world);
            await renewed(world, [0, 3]);
        },
    },
    {
        id: "12d",
        title: "five members are destroyed, two disks kept: no quorum, no second cluster; recovery by config",
        injected: "pulumi destroy, kubectl delete pvc of ordinals 0, 2 and 4, pulumi up; later recoverFrom 3",
        settings,
        quiet: true,
        run: async (world) => {
            await destroyed(world, [0, 2, 4]);
            await confirmVolumes(world);
            assert.match((await world.stack.up()).text, /the kept volumes have no quorum/);
            for (const ordinal of [1, 3]) {
                await describes(
                    world,
                    ordinal,
                    /no leader; fewer than a quorum.*See docs\/troubleshooting.md, 'No leader'/,
                );
            }
            for (const ordinal of [0, 2, 4]) {
                await describes(world, ordinal, /WAITING to join: no voter with a quorum/);
                const { containerId } = await podOf(world, ordinal);
                assert.throws(() => etcdOf(containerId), /no etcd runs/, "an etcd without data was started");
            }
            assert.equal(await formed(world), "unknown", "a new cluster was bootstrapped while the old data exists");
            await world.stack.configure({ recoverFrom: 3 });
            await revived(world);
            await renewed(world, [0, 1, 2, 3, 4]);
            await world.renamed();
            await world.stack.unset("recoverFrom");
            await world.stack.upped();
        },
    },
    {
        id: "59",
        title: "five members are destroyed and come back as three, the disks of ordinals 3 and 4 kept",
        injected:
            "pulumi destroy, kubectl delete pvc of ordinals 0 to 2, pulumi up with replicas 3 and confirmKeptVolumes; then with 5, and recoverFrom 3",
        settings,
        alone: true,
        quiet: true,
        run: async (world) => {
            const { stack } = world;
            await destroyed(world, [0, 1, 2]);
            await confirmVolumes(world);
            await stack.configure({ replicas: 3, initialClusterSize: 3 });
            let ended = false;
            const rolling = stack.upUntil(() =>
                waitFor(
                    "pods that wait for the disks, or a cluster",
                    async () => (await waitForOthers(world)) || (ended = (await formed(world)) !== ""),
                    { limit: 300, interval: 1000 },
                ),
            );
            await rolling;
            assert.equal(ended, false, `cluster ${await formed(world)} was bootstrapped while the old disks exist`);
            for (const ordinal of [0, 1, 2]) {
                const { containerId } = await podOf(world, ordinal);
                assert.throws(() => etcdOf(containerId), /no etcd runs/, "an etcd without data was started");
            }
            await stack.configure({ replicas: 5 });
            await assert.rejects(stack.resumeUp(), /the kept volumes have no quorum/);
            await stack.configure({ recoverFrom: 3 });
            await revived(world);
            await renewed(world, [0, 1, 2, 3, 4]);
            await world.renamed();
            await stack.unset("recoverFrom");
            await stack.upped();
        },
    },
    {
        id: "12e",
        title: "five members are destroyed, no disk kept: one new, empty cluster",
        injected: "pulumi destroy, kubectl delete pvc of all, pulumi up",
        settings,
        alone: true,
        quiet: true,
        run: async (world) => {
            await destroyed(world, [0, 1, 2, 3, 4]);
            await world.stack.upped();
            await world.switchToNewCluster(async ({ endpoint, password }) => {
                const left = await readPrefix(endpoint, "w/", await login(endpoint, password));
                assert.equal(left.size, 0, "the new cluster holds old keys");
            });
        },
    },
];
