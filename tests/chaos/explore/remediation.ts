/**
 * Follows the pods' advice when a quorum's disks were lost or rolled back, or members are fenced by a generation that
 * never existed. It accepts the volumes, or recovers from a surviving disk or from the snapshot.
 */
import * as fs from "fs";

import { acceptVolumes } from "./accept-volumes";
import { actionOf } from "./actions";
import { loseDisk } from "./actions-disks";
import { type Health, statusesOf, waitForHealth } from "./heal";
import { ordinals } from "./model";
import type { World } from "./world";

/** Seconds for one recovery and for all other members to join. */
const BOUND = 150;

/** Returns the health after the remediation, or undefined if there is neither a surviving disk nor a snapshot. */
export async function remediate(world: World): Promise<Health | undefined> {
    const isFenced = statusesOf(world).some((line) => /HELD: the volume of .* was rolled back/.test(line));
    // Both remediations are valid. The sequence determines which one is used.
    if (isFenced && world.history.rolledBack.length % 2 === 1) {
        await acceptVolumes(world);
        const health = await waitForHealth(world, BOUND);
        if (health.trouble.length === 0) {
            return health;
        }
    }
    await bringUpHolders(world);
    const wanted = ordinals(world.kubelet.replicas);
    const { voters } = world.history;
    const wasRolledBack = (ordinal: number) => world.history.rolledBack.some(({ pod }) => pod === ordinal);
    const survivor = voters.find(
        ({ id, ordinal }) => wanted.includes(ordinal) && world.holds(ordinal, id) && !wasRolledBack(ordinal),
    );
    if (!survivor && !fs.existsSync(world.snapshot)) {
        return undefined;
    }
    const from = survivor ? "disk" : "snapshot";
    await actionOf("recover").run(world, { pod: survivor?.ordinal ?? 0, from, lost: "never", wait: 0 });
    const health = await waitForHealth(world, BOUND);
    return (await deleteUnreported(world, health)) ? waitForHealth(world, BOUND) : health;
}

/** Scales up to include the ordinals whose data the other pods are waiting for. */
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

/**
 * Deletes the PVCs of surplus ordinals that block a snapshot restore, which does not need them. Returns whether there
 * were any.
 */
async function deleteUnreported(world: World, { statuses }: Health): Promise<boolean> {
    const told = statuses.join("\n").matchAll(/PersistentVolumeClaim \S+-(\d+) has no pod [^;]* or delete it/g);
    const ordinals = new Set([...told].map(([, ordinal]) => Number(ordinal)));
    for (const ordinal of ordinals) {
        await loseDisk(world, ordinal);
        await world.objects.deletePvcs(ordinal);
    }
    return ordinals.size > 0;
}
