/** Ends a sequence: repairs all faults, after which the cluster must become healthy by itself within a time limit. */
import { byDesign, wasDisturbed } from "./manual-states";
import { nameKnownPassword } from "./known-password";
import { repair } from "./repair";
import { ordinals } from "./model";
import type { Reading } from "./oracle-writes";
import type { World } from "./world";
import { now, sleep } from "./pace";

/** Seconds until the cluster must be healthy. The scripts' clock runs faster. New pod statuses extend the limit. */
const BOUND = 100;
const NEWS = 40;
/** After this many seconds without a new status, check whether the state needs manual remediation. */
const STUCK = 15;
/** After this many seconds, the simulated user follows the advice in the pods' statuses. */
const REMEDIATE_AFTER = 30;
const LONGEST = 200;

export interface Health {
    /** The remaining problems. Empty if the cluster is healthy. */
    trouble: string[];
    /** The status line of each desired pod. */
    statuses: string[];
    /** All keys, as one Ready pod reads them. */
    found: Reading | undefined;
}

export async function heal(world: World, bound = BOUND): Promise<Health> {
    await undo(world);
    return waitForHealth(world, bound);
}

/** Waits until the cluster is healthy or needs manual remediation. */
export async function waitForHealth(world: World, bound: number): Promise<Health> {
    const began = now();
    let [trouble, statuses, news] = [["not checked yet"], [] as string[], began];
    const passed = (since: number) => (now() - since) / 1000;
    do {
        await sleep(1000);
        trouble = await troubleOf(world).catch((error: Error) => [error.message]);
        if (trouble.length > 0 && passed(began) > REMEDIATE_AFTER) {
            await scaleUp(world);
            await nameKnownPassword(world);
        }
        const said = statusesOf(world);
        if (said.some((line) => !statuses.includes(line))) {
            news = now();
        }
        statuses = [...new Set([...statuses, ...said])];
        if (passed(news) > STUCK && !said.some((line) => / RECOVERY /.test(line)) && remediationReason(world)) {
            break;
        }
    } while (trouble.length > 0 && (passed(began) < bound || (passed(news) < NEWS && passed(began) < LONGEST)));
    statuses = statusesOf(world);
    return { trouble, statuses, found: await readAll(world) };
}

/** Scales up to include the disks of all members, in the states where that is the only remediation. */
async function scaleUp(world: World): Promise<void> {
    const wanted = Math.max(0, ...(world.history.lastList?.members ?? []).map(({ ordinal }) => ordinal + 1));
    if (wanted > world.kubelet.replicas && (isBackWithFewer(world) || isCutShort(world))) {
        await world.cluster.setReplicas(wanted);
        world.wants(wanted);
    }
}

/** Whether no member has served since the last `pulumi destroy` and `pulumi up`. */
function isBackWithFewer({ history }: World): boolean {
    return history.comeBack !== undefined && (history.lastList?.at ?? Infinity) < history.comeBack;
}

/** Whether a fault interrupted a scale-down, and the pods advise scaling up again. */
function isCutShort(world: World): boolean {
    const isTold = statusesOf(world).some((line) => line.includes("Scale up again"));
    return isTold && wasDisturbed(world.history);
}

/** Why the cluster needs manual remediation by design, or undefined. */
export function remediationReason(world: World): string | undefined {
    const holds = (ordinal: number, member: string) => world.holds(ordinal, member);
    return byDesign({ history: world.history, statuses: statusesOf(world), holds });
}

export function statusesOf(world: World): string[] {
    return ordinals(world.kubelet.replicas).map((ordinal) =>
        world.has(ordinal) ? `${ordinal}: ${world.pod(ordinal).file("state/status")}` : `${ordinal}: no pod`,
    );
}

/** Undoes every fault and edit of the sequence that a user would undo. */
async function undo(world: World): Promise<void> {
    const { kubelet, objects } = world;
    world.isOver = true;
    await repair(world);
    if (kubelet.replicas === 0) {
        world.wants(objects.size);
        await world.cluster.setReplicas(objects.size).catch(() => undefined);
    }
    await objects.up(kubelet.replicas);
    for (const [line, { now, before }] of world.edited) {
        if (((await objects.clusterState())[line] ?? null) === now) {
            await objects.patchClusterState({ [line]: before });
        }
    }
    // A request that cannot be carried out blocks all pods. After data loss, however, it may be the needed remediation.
    if (world.history.gone.length === 0) {
        await world.withdrawRequest();
    }
}

async function troubleOf(world: World): Promise<string[]> {
    const wanted = ordinals(world.kubelet.replicas);
    const ready = await Promise.all(wanted.map((ordinal) => world.isReady(ordinal)));
    const unready = wanted.filter((ordinal) => !ready[ordinal]);
    if (unready.length > 0) {
        return [`pods ${unready.join(", ")} are not Ready`];
    }
    const others = world.kubelet.present.filter((ordinal) => !wanted.includes(ordinal));
    if (others.length > 0) {
        return [`pods ${others.join(", ")} are still there`];
    }
    return [...(await listTrouble(world, wanted)), ...(await seenTrouble(world, wanted))];
}

/** Every pod must return the same member list: the desired ordinals, all as voters. */
async function listTrouble(world: World, wanted: number[]): Promise<string[]> {
    const lists: string[] = [];
    for (const ordinal of wanted) {
        await world.clients[ordinal]!.list();
        const { cluster, members } = world.history.lastList!;
        const names = members.map((each) => `${each.ordinal}${each.learner ? " as a learner" : ""}`).sort();
        lists.push(`${names.join(", ")} in ${cluster}`);
    }
    const [first = ""] = lists;
    if (lists.some((list) => list !== first)) {
        return [`the lists differ: ${lists.join("; ")}`];
    }
    return first.startsWith(`${[...wanted].sort().join(", ")} in `) ? [] : [`the list is ${first}`];
}

/** A write through any Ready pod must be visible through every Ready pod. */
async function seenTrouble(world: World, wanted: number[]): Promise<string[]> {
    const trouble: string[] = [];
    for (const writer of wanted) {
        const key = `explore/seen/${writer}/${Date.now()}`;
        await world.clients[writer]!.write(key);
        for (const reader of wanted) {
            if (!(await world.clients[reader]!.has(key))) {
                trouble.push(`a write through pod ${writer} is not seen by pod ${reader}`);
            }
        }
    }
    return trouble;
}

/** Reads all keys through the first Ready pod that answers. */
export async function readAll(world: World): Promise<Reading | undefined> {
    for (const ordinal of ordinals(world.kubelet.replicas)) {
        try {
            if (await world.isReady(ordinal)) {
                const from = now();
                return { from, keys: await world.clients[ordinal]!.keys() };
            }
        } catch {
            // Try the next pod.
        }
    }
    return undefined;
}
