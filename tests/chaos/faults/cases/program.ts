/**
 * The program itself changes under a running cluster: scripts, manifests and state of another commit, and back. `FAULTS_FROM` names
 * checkouts of such commits, separated by colons, with their packages installed; a case whose commit is not among them does not run.
 */
import assert from "assert";
import * as fs from "fs";
import * as path from "path";

import { commit } from "../../../../tools/support/commit";
import { CHECKOUT } from "../../../../tools/support/paths";
import { killContainer } from "../../../support/e2e/faults";
import { waitFor } from "../../../support/shell/wait";
import type { Case } from "../case";
import { loseDisk, nameOf, podOf, renewed } from "../pods";
import { allUpdated, watched } from "../rollouts";
import type { World } from "../world";

/** By their commits. */
const CHECKOUTS = new Map(
    (process.env.FAULTS_FROM ?? "")
        .split(":")
        .filter((folder) => folder !== "")
        .map((folder) => [commit(folder), folder]),
);

/** Commits that much lies between and now: one that told no cluster lives apart, and one whose scripts were annotations of every pod. */
const WITHOUT_LIVES = "commit a2a4989";
const WITH_ANNOTATIONS = "commit 5cd124b";

const [ANOTHER] = [...CHECKOUTS.keys()].filter((name) => name !== WITHOUT_LIVES && name !== WITH_ANNOTATIONS);

/** Brings the cluster to a program, this one if none is named, one member at a time and the leader last. */
async function change(world: World, program?: string): Promise<void> {
    world.stack.programIs(program);
    const leader = nameOf(world, await world.view.leader());
    const { fewest, order } = await watched(world, () => world.stack.upped());
    await allUpdated(world);
    assert.equal(fewest, world.replicas - 1, "not exactly one at a time");
    assert.deepEqual([order.length, order.at(-1)], [world.replicas, leader], order.join(", "));
}

/** Begins to bring this program to the cluster, and waits until one member has come back with it while others still run the one before. */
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

/** An ordinal whose pod still runs the program before, and is no leader if there is a choice. */
async function outdated(world: World, before: string[]): Promise<number> {
    const leader = await world.view.leader();
    const pods = (await world.view.pods()).filter(({ uid }) => before.includes(uid));
    return pods
        .map(({ name }) => Number(name.split("-").pop()))
        .sort((a, b) => Number(a === leader) - Number(b === leader))[0]!;
}

/** A pod that is made anew half way runs the scripts of the revision that it carries: with OnDelete that is the newest one. */
async function runsOwnScripts(world: World, ordinal: number, from: string): Promise<void> {
    const { stack } = world;
    const revision = "jsonpath={.metadata.labels.controller-revision-hash}";
    // It is not there while its claim is being deleted.
    const mine = await waitFor("the new pod", () =>
        stack.kubectl("get", "pod", nameOf(world, ordinal), "-o", revision),
    );
    const newest = await stack.kubectl("get", "statefulset", stack.name, "-o", "jsonpath={.status.updateRevision}");
    const program = mine === newest ? CHECKOUT : from;
    const scripts = path.join(program, "components/etcd-cluster/scripts");
    // Formats 1 and 2 keep it at the top.
    const start = fs.existsSync(path.join(scripts, "member")) ? "member/start.sh" : "start.sh";
    const shipped = fs.readFileSync(path.join(scripts, start), "utf8");
    const look = ["exec", nameOf(world, ordinal), "-c", "etcd", "--", "/toolbox/cat", `/scripts/${start}`];
    const mounted = await waitFor("the pod's scripts", () => stack.kubectl(...look).catch(() => undefined), {
        limit: 120,
        interval: 200,
    });
    assert.equal(mounted.trim(), shipped.trim(), `pod ${ordinal} runs other scripts than those of its revision`);
}

/** The three cases of one program to come from, that of commit `name`. `whose`: what the titles call it. */
function changesFrom(ids: [string, string, string], whose: string, name = ""): Case[] {
    const from = CHECKOUTS.get(name);
    const shared = {
        alone: true,
        program: from,
        unavailable: () => (from ? undefined : `needs FAULTS_FROM, with a checkout of ${whose}`),
    };
    /** What the record says beside the figures. */
    const origin = `from ${name}`;
    return [
        {
            ...shared,
            id: ids[0],
            title: `the program of ${whose} is replaced by this one, taken back, and replaced again`,
            injected: "pulumi up of that program, of this checkout, of that program, and of this checkout",
            run: async (world) => {
                for (const program of [undefined, from, undefined]) {
                    await change(world, program);
                    await world.kept();
                }
                const again = await world.stack.upped();
                assert.equal(Object.keys(again.changes).join(), "same", again.text);
                return origin;
            },
        },
        {
            ...shared,
            id: ids[1],
            title: `half way from the program of ${whose} to this one a disk is lost and the leader is killed`,
            injected:
                "pulumi up; when the first pod is new and Ready, kubectl delete pvc and pod of an outdated one, SIGKILL to the leader",
            run: async (world) => {
                const { before, rolling } = await halfWay(world);
                const lost = await outdated(world, before);
                await loseDisk(world, lost);
                await runsOwnScripts(world, lost, from!);
                await killContainer((await podOf(world, await world.view.leader())).containerId);
                await rolling;
                await allUpdated(world);
                await renewed(world, [lost]);
                return origin;
            },
        },
        {
            ...shared,
            id: ids[2],
            title: `half way from the program of ${whose} to this one the set is scaled to five and back`,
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
                return origin;
            },
        },
    ];
}

export const PROGRAM: Case[] = [
    ...changesFrom(["54", "54b", "54c"], "another commit", ANOTHER),
    ...changesFrom(["54d", "54e", "54f"], WITHOUT_LIVES, WITHOUT_LIVES),
    ...changesFrom(["54g", "54h", "54i"], WITH_ANNOTATIONS, WITH_ANNOTATIONS),
];
