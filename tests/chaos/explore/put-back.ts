/** Disks that are put back to an earlier state, and whether anybody can see it. */
import type { History, PutBack } from "./history";
import type { Data } from "./objects";
import { now } from "./pace";
import type { World } from "./world";

/** Puts the copy of a disk in its place, while no pod has it. */
export async function putBack(world: World, ordinal: number): Promise<void> {
    const { watch, history, disks } = world;
    watch.touched(ordinal);
    const at = now();
    await disks[ordinal]!.putBack();
    const disk: PutBack = { at, pod: ordinal, unseen: false, ...notes(world, ordinal) };
    history.rolledBack.push(disk);
    await letTimePass(world, disk);
    await excuse(world, disk);
    watch.touched(ordinal);
}

/**
 * A number is told every ten minutes, and a sequence lasts two. So it is told here, as if that long had passed between the copy and its return: what
 * went back sooner nobody can see, as documented, and there would be nothing to judge.
 */
async function letTimePass({ objects, history }: World, disk: PutBack): Promise<void> {
    const { pod, epoch } = disk;
    const marker = await objects.marker().catch(() => undefined);
    const told = lineOf(marker, pod);
    const isEarlier = epoch > 0 && told.epoch <= epoch;
    if (marker?.["formed"] && isEarlier && !isOfAnother(told, disk, history)) {
        await objects.patchMarker({ [`epoch-${pod}`]: `${disk.member} ${epoch + 1}` });
    }
}

/** What the marker says of that ordinal's disk. */
function lineOf(marker: Data | undefined, pod: number): Pick<PutBack, "member" | "epoch"> {
    const [member = "", epoch = "0"] = (marker?.[`epoch-${pod}`] ?? "").split(" ");
    return { member, epoch: Number(epoch) };
}

/** Whether the ordinal had another member since: its number is to be a later one, unless its line was lost in between. */
function isOfAnother({ member }: Pick<PutBack, "member">, disk: PutBack, { markerChanged }: History): boolean {
    return member !== "" && member !== disk.member && !markerChanged;
}

/** Does something to the marker. Disks that were put back and that no pod has looked at since may be unseen from then on. */
export async function changeMarker(world: World, change: () => Promise<unknown>): Promise<void> {
    const open = world.history.rolledBack.filter((disk) => !disk.unseen && isUnlooked(world, disk));
    await change();
    world.history.markerChanged = true;
    for (const disk of open) {
        await excuse(world, disk);
    }
}

/**
 * Whether the marker knows of no later time than that of the copy: then the disk looks like the one that it took the place of, as documented.
 * What was acknowledged since may be lost.
 */
async function excuse({ objects, history }: World, disk: PutBack): Promise<void> {
    const told = lineOf(await objects.marker().catch(() => undefined), disk.pod);
    const isLater = disk.epoch > 0 && told.epoch > disk.epoch;
    if (!isLater && !isOfAnother(told, disk, history)) {
        disk.unseen = true;
        history.gone.push({ at: now(), why: "a disk was put back, and nobody can see it" });
    }
}

function isUnlooked(world: World, { pod, member, epoch }: PutBack): boolean {
    const file = (name: string) => world.pod(pod).file(name);
    const isHeld = file("data/held") !== "" || /was rolled back/.test(file("state/status"));
    const found = notes(world, pod);
    return found.member === member && found.epoch === epoch && !isHeld;
}

function notes(world: World, ordinal: number): Pick<PutBack, "member" | "epoch"> {
    const file = (name: string) => world.pod(ordinal).file(`data/${name}`).trim();
    return { member: file("member-id"), epoch: Number(file("epoch")) };
}
