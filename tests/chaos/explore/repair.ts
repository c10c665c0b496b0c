/** Repairs injected faults. */
import { DEFECTS } from "./disks";
import type { World } from "./world";

/** Repairs all faults. Config changes and edits to the cluster state remain. */
export async function repair(world: World): Promise<void> {
    world.ordinals.forEach((ordinal) => thaw(world, ordinal));
    await apiBack(world);
    namesBack(world);
    await repairDisks(world);
    world.kubelet.pending.clear();
}

export function thaw(world: World, ordinal: number): void {
    world.kubelet.thaw(ordinal);
    world.history.end(ordinal, "frozen");
}

export async function repairDisks(world: World): Promise<void> {
    for (const ordinal of world.ordinals) {
        await world.disks[ordinal]!.repair();
        endDefects(world, ordinal);
    }
}

export function endDefects(world: World, ordinal: number): void {
    DEFECTS.forEach((defect) => world.history.end(ordinal, defect));
}

export async function apiBack(world: World): Promise<void> {
    for (const ordinal of world.ordinals) {
        world.pod(ordinal).api.refusing = 0;
        await world.pod(ordinal).api.set("up");
        world.history.end(ordinal, "cut");
    }
}

export function namesBack(world: World): void {
    world.dns.mode = "answer";
    world.dns.denied.clear();
    world.ordinals.forEach((ordinal) => world.history.end(ordinal, "nameless"));
}
