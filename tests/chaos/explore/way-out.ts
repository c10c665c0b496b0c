/**
 * What the pods tell people to do once the disks of a quorum are gone or were put back, or members are held for a life that there never was,
 * done: take the disks as they are, or go on at once from one that is left, or from the snapshot.
 */
import * as fs from "fs";

import { acceptVolumes } from "./accept-volumes";
import { actionOf } from "./actions";
import { loseDisk } from "./actions-disks";
import { type Health, statusesOf, waitForHealth } from "./heal";
import { ordinals } from "./model";
import type { World } from "./world";

/** Seconds: one recovery, and the joins of all others. */
const BOUND = 150;

/** Does it, and tells how it ended; nothing when there is neither a disk nor a snapshot. */
export async function takeWayOut(world: World): Promise<Health | undefined> {
    const isHeld = statusesOf(world).some((line) => /HELD: the volume of .* was rolled back/.test(line));
    // Either way is one; which is taken follows from the sequence.
    if (isHeld && world.history.rolledBack.length % 2 === 1) {
        await acceptVolumes(world);
        const health = await waitForHealth(world, BOUND);
        if (health.trouble.length === 0) {
            return health;
        }
    }
    await bringUpHolders(world);
    const wanted = ordinals(world.kubelet.replicas);
    const { voters } = world.history;
    const wasPutBack = (ordinal: number) => world.history.rolledBack.some(({ pod }) => pod === ordinal);
    const survivor = voters.find(
        ({ id, ordinal }) => wanted.includes(ordinal) && world.holds(ordinal, id) && !wasPutBack(ordinal),
    );
    if (!survivor && !fs.existsSync(world.snapshot)) {
        return undefined;
    }
    const from = survivor ? "disk" : "snapshot";
    await actionOf("recover").run(world, { pod: survivor?.ordinal ?? 0, from, lost: "never", wait: 0 });
    const health = await waitForHealth(world, BOUND);
    return (await deleteUnreported(world, health)) ? waitForHealth(world, BOUND) : health;
}

/** Scales up to the ordinals whose data the others say must come up first. */
async function bringUpHolders(world: World): Promise<void> {
    const told = statusesOf(world)
        .join("\n")
        .matchAll(/ordinal (\d+) holds data of this cluster/g);
    const replicas = Math.max(...[...told].map(([, ordinal]) => Number(ordinal) + 1));
    if (replicas > world.kubelet.replicas) {
        await world.cluster.setReplicas(replicas);
        world.wants(replicas);
    }
}

/** A snapshot waits for the disks of pods that are not wanted: who restores one can do without them. Whether there were any. */
async function deleteUnreported(world: World, { statuses }: Health): Promise<boolean> {
    const told = statuses.join("\n").matchAll(/PersistentVolumeClaim \S+-(\d+) has no pod [^;]* or delete it/g);
    const ordinals = new Set([...told].map(([, ordinal]) => Number(ordinal)));
    for (const ordinal of ordinals) {
        await loseDisk(world, ordinal);
        await world.objects.unclaim(ordinal);
    }
    return ordinals.size > 0;
}
