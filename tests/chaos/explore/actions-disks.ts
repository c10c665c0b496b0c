/** Actions on volumes. */
import { type Action, disksToLose, group, number, numbers, text } from "./action";
import { DEFECTS, type Defect } from "./disks";
import { endDefects, repairDisks } from "./repair";
import { mayLose, ordinals } from "./model";
import { now } from "./pace";
import { rollBackDisk } from "./volume-rollback";
import type { Entry } from "./history";
import type { World } from "./world";

export const DISK_ACTIONS: Action[] = [
    {
        name: "lose-disk",
        weight: 4,
        choose: (random, model) => ({ pods: disksToLose(random, model) }),
        then: (model, args) => void model.emptied.push(...numbers(args, "pods")),
        run: (world, args) => withoutPods(world, numbers(args, "pods"), (each) => loseDisk(world, each)),
    },
    {
        name: "spoil-disk",
        weight: 5,
        choose: (random, model) => {
            const defect = random.pick([...DEFECTS, "unreadable"] as const);
            // Only a disk that has data can be unreadable.
            const pod = random.between(0, model.replicas > 0 ? model.replicas - 1 : 0);
            const empty = defect !== "unreadable" && mayLose(model, pod) && random.chance(0.5);
            return { pod, defect, empty, restart: random.chance(0.8) };
        },
        then: (model, args) => {
            model.hasDiskFault = true;
            model.emptied.push(...(args.empty === true ? [number(args, "pod")] : []));
        },
        run: spoil,
    },
    {
        name: "mend-disks",
        weight: 2,
        choose: (_random, { hasDiskFault }) => (hasDiskFault ? {} : undefined),
        then: (model) => void (model.hasDiskFault = false),
        run: (world) => repairDisks(world),
    },
    {
        name: "copy-disks",
        weight: 1,
        choose: (_random, model) => ({ pods: ordinals(model.ever) }),
        run: (world, args) =>
            copyDisks(
                world,
                numbers(args, "pods").filter((each) => world.has(each)),
            ),
    },
    {
        name: "roll-back-disks",
        weight: 3,
        choose: (random, model) => ({ pods: group(random, ordinals(model.ever), { one: 6, majority: 1, all: 1 }) }),
        run: (world, args) => {
            const copied = numbers(args, "pods").filter((each) => world.disks[each]?.hasCopy);
            return withoutPods(world, copied, (ordinal) => rollBackDisk(world, ordinal));
        },
    },
];

/** Runs `work` on the disks of the given pods while those pods are down. */
async function withoutPods(world: World, pods: number[], work: (pod: number) => Promise<void> | void): Promise<void> {
    const there = pods.filter((each) => world.has(each));
    const held = there.filter((each) => !world.kubelet.pending.has(each));
    held.forEach((each) => world.kubelet.pending.add(each));
    await Promise.all(there.map((each) => world.kubelet.vanish(each)));
    for (const each of there) {
        await work(each);
    }
    held.forEach((each) => world.kubelet.pending.delete(each));
}

/** Replaces the disk with an empty, healthy one. */
export async function renewDisk(world: World, ordinal: number): Promise<void> {
    await world.disks[ordinal]!.repair();
    endDefects(world, ordinal);
    world.watch.touched(ordinal);
    world.disks[ordinal]!.wipe();
    world.wiped(ordinal);
    world.watch.touched(ordinal);
}

export async function loseDisk(world: World, ordinal: number): Promise<void> {
    await renewDisk(world, ordinal);
    noteGone(world, "disks were lost");
}

/** Records that acknowledged writes may be lost, if no quorum of the voters still has its data. */
export function noteGone(world: World, why: string): void {
    noteVoters(world);
    const { voters } = world.history;
    const left = voters.filter(({ id, ordinal }) => ordinal >= 0 && world.holds(ordinal, id));
    if (voters.length > 0 && left.length <= voters.length / 2) {
        world.history.gone.push({ at: now(), why });
    }
}

/**
 * Updates the voters of the last member list with the removals and promotions in etcd's log. This runs at the moment of
 * a disk loss, because a later membership change that costs the quorum is a violation.
 */
function noteVoters(world: World): void {
    const { lastList, wanted, voted } = world.history;
    if (!lastList) {
        return;
    }
    const log = world.ordinals.map((ordinal) => world.pod(ordinal).log).join("\n");
    const wasToLeave = ({ ordinal }: Entry) => wanted.some(({ replicas }) => replicas > 0 && replicas <= ordinal);
    const isRemoved = ({ id }: Entry) => new RegExp(`"removed member".*"removed-remote-peer-id":"${id}"`).test(log);
    const hasLeft = (each: Entry) => wasToLeave(each) && isRemoved(each);
    const isPromoted = ({ id }: Entry) => new RegExp(`voters=\\([^)]*\\b${BigInt(`0x${id}`)}\\b`).test(log);
    const voters = lastList.members.filter((each) => (!each.learner || isPromoted(each)) && !hasLeft(each));
    voted.set(lastList, voters);
}

async function spoil(world: World, args: Parameters<Action["run"]>[1]): Promise<void> {
    const pod = number(args, "pod");
    const defect = text(args, "defect") as Defect;
    const begin = async (ordinal: number) => {
        if (args.empty === true) {
            await loseDisk(world, ordinal);
        }
        await world.disks[ordinal]!.spoil(defect);
        world.history.begin(ordinal, defect);
    };
    const away = args.restart === true || args.empty === true || defect === "readonly";
    if (away || !world.has(pod)) {
        await withoutPods(world, [pod], begin);
    } else {
        await begin(pod);
    }
}

/**
 * Copies the disks while all pods are frozen. Otherwise a later copy could hold entries that the other copies lack, and
 * members that start from these copies would diverge.
 */
export async function copyDisks(world: World, pods: number[]): Promise<void> {
    const going = ordinals(world.disks.length).filter((each) => !world.kubelet.isFrozen(each));
    going.forEach((each) => world.kubelet.freeze(each));
    await Promise.all(pods.map((each) => world.disks[each]!.copy().catch(() => undefined)));
    going.forEach((each) => world.kubelet.thaw(each));
}
