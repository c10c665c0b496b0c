/** Actions that a user requests: recoveries, and `pulumi destroy` followed by `pulumi up`. */
import * as fs from "fs";

import { type Action, number, numbers, text } from "./action";
import { mayServe, modelOf, runningPods } from "./model";
import type { Args } from "./sequence";
import { chooseDestroy, destroyAndUp } from "./destroy-and-up";
import type { World } from "./world";
import { pollUntil, now } from "./pace";

const FILE = "snapshot.db";
/** Files in which a pod records its progress. */
const NOTES = ["recovering", "unlaunched", "joining"];
/** The progress files of a recovery. */
const STEPS = ["recovering", "forced", "forced", "unnoted", "life", "restoring"];
/**
 * Extra seconds for a recovery beside frozen members. Each call to them times out, and the fast clock does not shorten
 * that.
 */
const BESIDE_FROZEN = 40;

export const RECOVERY_ACTIONS: Action[] = [
    { name: "take-snapshot", weight: 1, choose: () => ({}), run: (world) => world.takeSnapshot() },
    {
        name: "recover",
        weight: (model) => (mayServe(model) ? 3 : 14),
        choose: (random, model) => {
            const likely = runningPods(model);
            const pod =
                likely.length > 0 && random.chance(0.85) ? random.pick(likely) : random.between(0, model.ever - 1);
            const from = random.weighted(
                ["disk", "snapshot", "missing", "damaged"],
                (each) => ({ disk: 6, snapshot: 4, missing: 1, damaged: 1 })[each]!,
            );
            // The step at which the pod's node is lost, if the recovery gets that far.
            const lost = random.chance(0.35) ? random.pick(STEPS) : "never";
            return { pod, from, lost, wait: random.pick([0, 20, 20]) };
        },
        then: (model) => void (model.asked = true),
        run: recover,
    },
    {
        name: "ask-no-more",
        weight: 3,
        choose: (_random, { asked }) => (asked ? {} : undefined),
        then: (model) => void (model.asked = false),
        run: (world) => world.withdrawRequest().catch(() => undefined),
    },
    {
        // The pod's node is lost as soon as the pod writes the given progress file.
        name: "ambush",
        weight: 1,
        choose: (random, model) => ({ pod: random.between(0, model.ever - 1), note: random.pick(NOTES) }),
        run: async (world, args) => world.beside(ambush(world, number(args, "pod"), text(args, "note"))),
    },
    {
        name: "destroy-and-up",
        weight: ({ asked }) => (asked ? 4 : 2),
        choose: chooseDestroy,
        then: (model, args) => {
            const replicas = number(args, "replicas");
            const { asked } = model;
            const ever = Math.max(model.ever, replicas);
            const pending = numbers(args, "late");
            Object.assign(model, modelOf(number(args, "size")), { replicas, ever, asked, pending });
        },
        run: destroyAndUp,
    },
];

async function recover(world: World, args: Args): Promise<void> {
    const pod = number(args, "pod");
    const from = text(args, "from");
    const file = from === "disk" ? undefined : FILE;
    let snapshot: number | undefined;
    if ((from === "snapshot" || from === "damaged") && world.has(pod) && fs.existsSync(world.snapshot)) {
        const place = world.pod(pod).path("data", FILE);
        try {
            fs.copyFileSync(world.snapshot, place);
        } catch {
            // The disk is not writable.
        }
        if (from === "damaged") {
            fs.truncateSync(place, 5000);
        }
        snapshot = world.snapshotAt;
    }
    const request = world.newRequest(pod, file);
    const stale = false;
    world.history.asked.push({ at: now(), pod, request, stale, ...(file && { snapshot: snapshot ?? 0 }) });
    await world.objects.ask(request).catch(() => undefined);
    if (text(args, "lost") !== "never") {
        world.beside(ambush(world, pod, text(args, "lost"), request));
    }
    if (number(args, "wait") > 0) {
        const isDone = () => world.has(pod) && world.pod(pod).file("data/life") === request;
        const isRefused = async () => (await world.objects.clusterState())["recovery-refused"] === request;
        const hasEnded = async () => isDone() || (await isRefused());
        await pollUntil(hasEnded, number(args, "wait"), 1000);
        await pollUntil(async () => !asksFrozenMembers(world, pod) || (await hasEnded()), BESIDE_FROZEN, 1000);
    }
}

/** Whether the pod is running a recovery and waiting for frozen members. */
function asksFrozenMembers(world: World, ordinal: number): boolean {
    const frozen = world.ordinals.filter((each) => world.kubelet.isFrozen(each));
    if (frozen.length === 0 || frozen.includes(ordinal) || !world.has(ordinal)) {
        return false;
    }
    const pod = world.pod(ordinal);
    return pod.running && !/RECOVERY from .* is (blocked|waiting):/.test(pod.file("state/status"));
}

/** Takes the pod's node down when the file `note` appears. The generation file must also contain `request`. */
async function ambush(world: World, ordinal: number, note: string, request?: string): Promise<void> {
    const isThere = () => {
        const file = world.pod(ordinal).path("data", note);
        return fs.existsSync(file) && (note !== "life" || world.pod(ordinal).file("data/life") === request);
    };
    const noted = () => world.isOver || (world.has(ordinal) && isThere());
    if ((await pollUntil(noted, 40, 5)) && !world.isOver) {
        world.kubelet.pending.add(ordinal);
        await world.kubelet.vanish(ordinal);
    }
}
