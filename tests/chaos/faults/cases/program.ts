/** Upgrades a running cluster from the previous release of this program (scripts, manifests and state), and downgrades it. */
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { DEFAULT_IMAGES } from "../../../../components/etcd-cluster/settings/formats/default-images";
import { CHECKOUT } from "../../../../tools/support/paths";
import { FORMATS, programOf } from "../../../support/e2e/earlier-programs";
import { killContainer } from "../../../support/e2e/faults";
import { waitFor } from "../../../support/shell/wait";
import type { Case } from "../case";
import { loseDisk, nameOf, podOf, renewed } from "../pods";
import { allUpdated, watched } from "../rollouts";
import type { World } from "../world";

const PREVIOUS = FORMATS[5];

/** Deploys `program` (by default this checkout), and asserts that members restart one at a time, the leader last. */
async function change(world: World, program?: string): Promise<void> {
    world.stack.programIs(program);
    const leader = nameOf(world, await world.view.leader());
    const { fewest, order } = await watched(world, () => world.stack.upped());
    await allUpdated(world);
    assert.equal(fewest, world.replicas - 1, "members did not restart one at a time");
    assert.deepEqual([order.length, order.at(-1)], [world.replicas, leader], order.join(", "));
}

/** Starts deploying this checkout, and waits until exactly one member runs it and is Ready. */
async function halfWay(world: World): Promise<{ before: string[]; rolling: Promise<unknown> }> {
    const before = (await world.view.pods()).map(({ uid }) => uid);
    world.stack.programIs(undefined);
    const rolling = world.stack.upped();
    await waitFor(
        "the first new pod",
        async () => {
            const pods = await world.view.pods();
            const isNew = pods.filter(({ uid }) => !before.includes(uid));
            return isNew.length === 1 && isNew[0]!.ready;
        },
        { limit: 300, interval: 200 },
    );
    return { before, rolling };
}

/** An ordinal whose pod still runs the old program, preferably not the leader. */
async function outdated(world: World, before: string[]): Promise<number> {
    const leader = await world.view.leader();
    const pods = (await world.view.pods()).filter(({ uid }) => before.includes(uid));
    return pods
        .map(({ name }) => Number(name.split("-").pop()))
        .sort((a, b) => Number(a === leader) - Number(b === leader))[0]!;
}

/**
 * Asserts that a pod recreated during a rollout runs its revision's scripts. With OnDelete, that is the newest
 * revision.
 */
async function runsOwnScripts(world: World, ordinal: number, from: string): Promise<void> {
    const { stack } = world;
    const revision = "jsonpath={.metadata.labels.controller-revision-hash}";
    // The pod does not exist while its PVC is being deleted.
    const mine = await waitFor("the new pod", () =>
        stack.kubectl("get", "pod", nameOf(world, ordinal), "-o", revision),
    );
    const newest = await stack.kubectl("get", "statefulset", stack.name, "-o", "jsonpath={.status.updateRevision}");
    const program = mine === newest ? CHECKOUT : from;
    const scripts = path.join(program, "components/etcd-cluster/scripts");
    const start = "member/start.sh";
    const shipped = fs.readFileSync(path.join(scripts, start), "utf8");
    const look = ["exec", nameOf(world, ordinal), "-c", "etcd", "--", "/toolbox/cat", `/scripts/${start}`];
    const mounted = await waitFor("the pod's scripts", () => stack.kubectl(...look).catch(() => undefined), {
        limit: 120,
        interval: 200,
    });
    assert.equal(mounted.trim(), shipped.trim(), `pod ${ordinal} does not run the scripts of its revision`);
}

/** The default version of that program is refused as vulnerable. */
const shared = { alone: true, commit: PREVIOUS, settings: { replicas: 3, version: DEFAULT_IMAGES.version } };

export const PROGRAM: Case[] = [
    {
        ...shared,
        id: "54",
        title: "the program is upgraded from 0.3.0, downgraded, and upgraded again",
        injected: "pulumi up of that program, of this checkout, of that program, and of this checkout",
        run: async (world) => {
            for (const program of [undefined, await programOf(PREVIOUS), undefined]) {
                await change(world, program);
                await world.kept();
            }
            const again = await world.stack.upped();
            assert.equal(Object.keys(again.changes).join(), "same", again.text);
        },
    },
    {
        ...shared,
        id: "54b",
        title: "a disk is lost and the leader is killed halfway through the upgrade from 0.3.0",
        injected:
            "pulumi up; when the first pod is new and Ready, kubectl delete pvc and pod of an outdated one, SIGKILL to the leader",
        run: async (world) => {
            const { before, rolling } = await halfWay(world);
            const lost = await outdated(world, before);
            await loseDisk(world, lost);
            await runsOwnScripts(world, lost, await programOf(PREVIOUS));
            await killContainer((await podOf(world, await world.view.leader())).containerId);
            await rolling;
            await allUpdated(world);
            await renewed(world, [lost]);
        },
    },
    {
        ...shared,
        id: "54c",
        title: "the cluster is scaled to five and back halfway through the upgrade from 0.3.0",
        injected:
            "pulumi up; when the first pod is new and Ready, kubectl scale to 5; when pulumi up has ended, kubectl scale to 3",
        run: async (world) => {
            const { rolling } = await halfWay(world);
            await world.stack.kubectl("scale", "statefulset", world.stack.name, "--replicas=5");
            world.replicas = 5;
            await rolling;
            await world.healed();
            await allUpdated(world);
            await world.stack.kubectl("scale", "statefulset", world.stack.name, "--replicas=3");
            world.replicas = 3;
            await world.kept();
        },
    },
];
