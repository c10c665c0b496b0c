/**
 * Follows the pods' advice when a quorum's disks were lost or rolled back, or members are fenced by a generation that
 * never existed. It accepts the volumes, or recovers from a surviving disk or from the snapshot.
 */
import * as fs from "fs";

import { acceptVolumes } from "./accept-volumes";
import { actionOf } from "./actions";
import { loseDisk } from "./actions-disks";
import { type Health, statusesOf, waitForHealth } from "./heal";
import { wholeVoters } from "./manual-states";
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
    const health = await recover(world);
    // A scale-up during the wait can reveal a surviving disk. That blocks a snapshot restore, and is the better source.
    return health && holdersIn(health.statuses).length > 0 ? recover(world) : health;
}

/** The distinct ordinals that the pattern's group finds in the statuses. */
function named(statuses: string[], pattern: RegExp): number[] {
    return [...new Set([...statuses.join("\n").matchAll(pattern)].map(([, ordinal]) => Number(ordinal)))];
}

/** The ordinals whose data the other pods are waiting for. */
const holdersIn = (statuses: string[]) => named(statuses, /ordinal (\d+) holds data of this cluster/g);

/** Recovers from a surviving disk, or else from the snapshot. */
async function recover(world: World): Promise<Health | undefined> {
    await bringUpHolders(world);
    const wanted = ordinals(world.kubelet.replicas);
    const { whole } = wholeVoters(world.history, (ordinal, id) => world.holds(ordinal, id));
    const survivor = whole.find(({ ordinal }) => wanted.includes(ordinal));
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
    const replicas = Math.max(...holdersIn(statusesOf(world))) + 1;
    if (replicas > world.kubelet.replicas) {
        await world.cluster.setReplicas(replicas);
        world.wants(replicas);
    }
}

/**
 * Deletes the PVCs that block a snapshot restore, which does not need them: those of surplus ordinals, and those of
 * removed members, whose etcd exits before the pod can report. Returns whether there were any.
 */
async function deleteUnreported(world: World, { statuses }: Health): Promise<boolean> {
    const surplus = named(statuses, /PersistentVolumeClaim \S+-(\d+) has no pod [^;]* or delete it/g);
    const exiting = named(statuses, /^(\d+): etcd exited after/gm);
    const removed = named(statuses, /ordinal (\d+) has not reported/g).filter((ordinal) => exiting.includes(ordinal));
    await actionOf("lose-disk").run(world, { pods: removed });
    for (const ordinal of surplus) {
        await loseDisk(world, ordinal);
        await world.objects.deletePvcs(ordinal);
    }
    return surplus.length + removed.length > 0;
}
