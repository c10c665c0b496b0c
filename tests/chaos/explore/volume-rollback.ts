/** Rolls volumes back, and determines whether the scripts can detect the rollback. */
import type { History, Rollback } from "./history";
import type { Data } from "./objects";
import { now } from "./pace";
import type { World } from "./world";

/** Restores a disk from its copy. No pod may be using the disk. */
export async function rollBackDisk(world: World, ordinal: number): Promise<void> {
    const { watch, history, disks } = world;
    watch.touched(ordinal);
    const at = now();
    await disks[ordinal]!.rollBackDisk();
    const disk: Rollback = { at, pod: ordinal, unseen: false, ...notes(world, ordinal) };
    history.rolledBack.push(disk);
    await letTimePass(world, disk);
    await excuse(world, disk);
    watch.touched(ordinal);
}

/**
 * Members publish an epoch every ten minutes, but a sequence lasts two. This publishes one as if ten minutes had passed
 * since the copy. An earlier rollback is undetectable, as documented, and would leave nothing to check.
 */
async function letTimePass({ objects, history }: World, disk: Rollback): Promise<void> {
    const { pod, epoch } = disk;
    const clusterState = await objects.clusterState().catch(() => undefined);
    const told = lineOf(clusterState, pod);
    const isEarlier = epoch > 0 && told.epoch <= epoch;
    if (clusterState?.["formed"] && isEarlier && !isOfAnother(told, disk, history)) {
        await objects.patchClusterState({ [`epoch-${pod}`]: `${disk.member} ${epoch + 1}` });
    }
}

/** The member ID and epoch that the cluster state records for an ordinal. */
function lineOf(clusterState: Data | undefined, pod: number): Pick<Rollback, "member" | "epoch"> {
    const [member = "", epoch = "0"] = (clusterState?.[`epoch-${pod}`] ?? "").split(" ");
    return { member, epoch: Number(epoch) };
}

/**
 * Whether the ordinal has had another member since. That member's epoch must be higher, unless its key was lost in
 * between.
 */
function isOfAnother({ member }: Pick<Rollback, "member">, disk: Rollback, { clusterStateChanged }: History): boolean {
    return member !== "" && member !== disk.member && !clusterStateChanged;
}

/** Changes the cluster-state ConfigMap. This may make rollbacks undetectable that no pod has noticed yet. */
export async function changeClusterState(world: World, change: () => Promise<unknown>): Promise<void> {
    const open = world.history.rolledBack.filter((disk) => !disk.unseen && isUnnoticed(world, disk));
    await change();
    world.history.clusterStateChanged = true;
    for (const disk of open) {
        await excuse(world, disk);
    }
}

/**
 * Marks a rollback as undetectable if the cluster state has no later epoch than the copy. As documented, writes that
 * were acknowledged since the copy may then be lost.
 */
async function excuse({ objects, history }: World, disk: Rollback): Promise<void> {
    const told = lineOf(await objects.clusterState().catch(() => undefined), disk.pod);
    const isLater = disk.epoch > 0 && told.epoch > disk.epoch;
    if (!isLater && !isOfAnother(told, disk, history)) {
        disk.unseen = true;
        history.gone.push({ at: now(), why: "a volume rollback was undetectable" });
    }
}

function isUnnoticed(world: World, { pod, member, epoch }: Rollback): boolean {
    const file = (name: string) => world.pod(pod).file(name);
    const isFenced = file("data/held") !== "" || /was rolled back/.test(file("state/status"));
    const found = notes(world, pod);
    return found.member === member && found.epoch === epoch && !isFenced;
}

function notes(world: World, ordinal: number): Pick<Rollback, "member" | "epoch"> {
    const file = (name: string) => world.pod(ordinal).file(`data/${name}`).trim();
    return { member: file("member-id"), epoch: Number(file("epoch")) };
}
