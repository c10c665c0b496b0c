/** Helpers that act on pods and wait for the result. */
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { loseDiskOf, volumeOf } from "../../support/e2e/disks";
import type { Pod } from "../../support/e2e/etcd";
import { kubectl } from "../../support/e2e/kubectl";
import { waitFor } from "../../support/shell/wait";
import type { World } from "./world";

/** Seconds to wait for a pod to return. The liveness probe alone takes a minute to fail. */
const LIMIT = 300;

export const nameOf = ({ stack }: World, ordinal: number) => `${stack.name}-${ordinal}`;

export async function podOf(world: World, ordinal: number): Promise<Pod> {
    return waitFor(`pod ${ordinal}`, async () =>
        (await world.view.pods()).find(({ name }) => name === nameOf(world, ordinal)),
    );
}

/** Waits until the pod has a UID other than `uid` and is Ready. */
export async function replaced(world: World, ordinal: number, uid: string): Promise<void> {
    await waitFor(
        `pod ${ordinal} to be replaced`,
        async () => {
            const pod = await podOf(world, ordinal);
            return pod.uid !== uid && pod.ready;
        },
        { limit: LIMIT, interval: 300 },
    );
}

/** Waits until the container's restart count exceeds `restarts` and the pod is Ready. */
export async function restarted(world: World, ordinal: number, restarts: number): Promise<void> {
    await waitFor(
        `container ${ordinal} to restart`,
        async () => {
            const pod = await podOf(world, ordinal);
            return pod.restarts > restarts && pod.ready;
        },
        { limit: LIMIT, interval: 300 },
    );
}

/** Runs `kubectl delete pod` and waits until the replacement is Ready. */
export async function deletePod(world: World, ordinal: number, ...options: string[]): Promise<void> {
    const { uid } = await podOf(world, ordinal);
    await world.stack.kubectl("delete", "pod", nameOf(world, ordinal), ...options);
    await replaced(world, ordinal, uid);
}

/** Runs `kubectl scale` without waiting for the result. */
export const scale = ({ stack }: World, replicas: number) =>
    stack.kubectl("scale", "statefulset", stack.name, `--replicas=${replicas}`);

export async function scaled(world: World, replicas: number): Promise<void> {
    await scale(world, replicas);
    await world.view.settled(replicas);
}

/** Cordons the nodes while `work` runs. */
export async function cordoned(nodes: string[], work: () => Promise<void>): Promise<void> {
    try {
        await kubectl("cordon", ...nodes);
        await work();
    } finally {
        await kubectl("uncordon", ...nodes);
    }
}

/** The nodes that these members run on. */
export async function nodesOf(world: World, ordinals: number[]): Promise<string[]> {
    const pods = await Promise.all(ordinals.map((ordinal) => podOf(world, ordinal)));
    return [...new Set(pods.map(({ node }) => node))];
}

/** Deletes pods on cordoned nodes. Their replacements stay Pending, because each volume is local to one node. */
export async function sendAway(world: World, ordinals: number[]): Promise<void> {
    const before = await Promise.all(ordinals.map((ordinal) => podOf(world, ordinal)));
    await world.stack.kubectl("delete", "pod", ...before.map(({ name }) => name));
    for (const { name, uid } of before) {
        const isPending = (pod: Pod) => pod.name === name && pod.uid !== uid && pod.node === "";
        await waitFor(`${name} to be Pending`, async () => (await world.view.pods()).some(isPending));
    }
}

/** Keeps the members' pods Pending while `work` runs. */
export async function away(world: World, ordinals: number[], work: () => Promise<void>): Promise<void> {
    await cordoned(await nodesOf(world, ordinals), async () => {
        await sendAway(world, ordinals);
        await work();
    });
}

/** The ordinals that have quarantined data. */
export async function quarantinedOrdinals(world: World): Promise<number[]> {
    const found: number[] = [];
    for (let ordinal = 0; ordinal < world.replicas; ordinal++) {
        if (fs.existsSync(path.join(await volumeOf(world.stack, ordinal), "set-aside"))) {
            found.push(ordinal);
        }
    }
    return found;
}

/** Calls {@link loseDiskOf} on the world's stack. */
export const loseDisk = ({ stack }: World, ordinal: number) => loseDiskOf(stack, ordinal);

/** Waits until exactly these ordinals have a different member ID than at the start of the case. */
export async function renewed(world: World, ordinals: number[]): Promise<void> {
    const changed = (after: { id: string }[]) =>
        world.members.flatMap(({ id }, ordinal) => (after[ordinal]?.id !== id ? [ordinal] : []));
    await waitFor(
        `new members at ${ordinals.join()}`,
        async () => {
            assert.deepEqual(changed(await world.view.settled(world.replicas)), ordinals);
            return true;
        },
        { limit: 300 },
    );
}

/** The log of a member's scripts so far, without etcd's JSON lines. */
export async function scriptLogOf(world: World, ordinal: number): Promise<string> {
    const log = await world.stack.kubectl("logs", nameOf(world, ordinal), "--container", "etcd", "--tail=-1");
    return log
        .split("\n")
        .filter((line) => !line.startsWith("{"))
        .join("\n");
}

/** Waits until `kubectl describe pod`, which shows the readiness probe's message, matches the pattern. */
export async function describes(world: World, ordinal: number, pattern: RegExp, limit = 120): Promise<void> {
    const name = nameOf(world, ordinal);
    await waitFor(
        `the description of pod ${ordinal} to match ${pattern}`,
        async () => {
            const text = await world.stack.kubectl("describe", "pod", name);
            return pattern.test(text);
        },
        { limit, interval: 1000 },
    );
}

/** The UID and restart count of every pod. The result changes when any member restarts. */
export const podInstances = async ({ view }: World) =>
    (await view.pods()).map(({ uid, restarts }) => `${uid} ${restarts}`).join();
