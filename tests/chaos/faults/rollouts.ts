/** Observes a rollout from outside: when each pod restarted, and which client failures the restarts explain. */
import type { V1PodTemplateSpec } from "@kubernetes/client-node";
import assert from "node:assert/strict";

import { STAMP } from "../../../components/etcd-cluster/names";
import { underBusyClient } from "../../support/e2e/busy-client";
import { repeatDuring } from "../../support/shell/wait";
import { clock } from "./history";
import { isTimeout, type Failure } from "./tally";
import type { World } from "./world";

/** An interval in which a restarting member may have been unavailable. */
export interface Restart {
    ordinal: number;
    /** {@link clock} times: when the pod was last seen Ready, and when it was seen Ready again. */
    from: number;
    to: number;
}

export interface Watched {
    /** The lowest number of Ready pods. */
    fewest: number;
    /** The order in which the original pods were deleted. */
    order: string[];
    restarts: Restart[];
}

/** Polls the pods until `work` finishes, under a load with which restarted members need a snapshot. */
export async function watched(world: World, work: () => Promise<unknown>): Promise<Watched> {
    const seen: Watched = { fewest: world.replicas, order: [], restarts: [] };
    const uids = new Map((await world.view.pods()).map(({ name, uid }) => [name, uid]));
    /** By ordinal: the pod instance that was last seen Ready, and when. */
    const lastReady = new Map<number, { instance: string; at: number }>();
    const look = async () => {
        const asked = clock();
        const pods = await world.view.pods();
        seen.fewest = Math.min(seen.fewest, pods.filter(({ ready }) => ready).length);
        for (const [name, uid] of uids) {
            if (!pods.some((pod) => pod.uid === uid) && !seen.order.includes(name)) {
                seen.order.push(name);
            }
        }
        for (const { name, uid, restarts, ready } of pods.filter((pod) => pod.ready)) {
            const [ordinal, instance] = [Number(name.split("-").pop()), `${uid} ${restarts} ${String(ready)}`];
            const before = lastReady.get(ordinal);
            if (before && before.instance !== instance) {
                seen.restarts.push({ ordinal, from: before.at, to: clock() });
            }
            lastReady.set(ordinal, { instance, at: asked });
        }
    };
    await repeatDuring(() => underBusyClient(world.view, work), 250, look);
    await look();
    return seen;
}

/**
 * Returns the failures that no restart explains. A pinned client may fail while its member restarts, and a client of
 * the Service while any member restarts.
 *
 * A request that was forwarded to a stopping leader is also lost, and its client times out. Such timeouts count as
 * explained only if they all overlap at one instant, when the leader stopped.
 */
export function unexplained(failures: readonly Failure[], restarts: Restart[]): Failure[] {
    const isDuring = (failure: Failure, { from, to }: Restart) => failure.from <= to && failure.to >= from;
    let left = failures.filter(
        (failure) =>
            !restarts.some(
                (restart) => [undefined, restart.ordinal].includes(failure.ordinal) && isDuring(failure, restart),
            ),
    );
    for (const restart of restarts) {
        const late = left.filter((failure) => isTimeout(failure) && isDuring(failure, restart));
        if (Math.max(...late.map(({ from }) => from)) <= Math.min(...late.map(({ to }) => to))) {
            left = left.filter((failure) => !late.includes(failure));
        }
    }
    return left;
}

/** A revision's pod template. Revisions that differ only by the stamp are the same to a rollout. */
async function templateOf({ stack }: Pick<World, "stack">, revision: string): Promise<V1PodTemplateSpec> {
    const json = await stack.kubectl("get", "controllerrevision", revision, "-o", "jsonpath={.data.spec.template}");
    const { metadata, spec } = JSON.parse(json) as V1PodTemplateSpec;
    return { metadata: { ...metadata, annotations: { ...metadata?.annotations, [STAMP]: "" } }, spec };
}

/** Asserts that all members run the newest template of the StatefulSet. */
export async function allUpdated({ stack, replicas }: World): Promise<void> {
    const revision = await stack.kubectl("get", "statefulset", stack.name, "-o", "jsonpath={.status.updateRevision}");
    const label = "jsonpath={.items[*].metadata.labels.controller-revision-hash}";
    const running = await stack.kubectl("get", "pods", "-l", "app=etcd", "-o", label);
    const revisions = running.split(" ");
    assert.equal(revisions.length, replicas, running);
    for (const other of new Set(revisions.filter((each) => each !== revision))) {
        assert.deepEqual(await templateOf({ stack }, other), await templateOf({ stack }, revision), running);
    }
}
