/** Ways to interrupt a `pulumi up` that is migrating the cluster. */
import assert from "node:assert/strict";

import { killContainer } from "../../support/e2e/faults";
import { waitFor } from "../../support/shell/wait";
import { podOf } from "./pods";
import type { World } from "./world";

/** Waits until one of the pods that exist now is gone. */
export async function firstRestart({ view }: World): Promise<() => Promise<unknown>> {
    const uids = (await view.pods()).map(({ uid }) => uid);
    const isGone = async () => (await view.pods()).filter(({ uid }) => uids.includes(uid)).length < uids.length;
    return () => waitFor("a member's restart", isGone, { limit: 600, interval: 250 });
}

export async function killLeader(world: World): Promise<void> {
    killContainer((await podOf(world, await world.view.leader())).containerId);
}

/** Kills the pod of that Job without a grace period, which fails the Job. */
export const killJob = ({ stack }: World, job: "rollout" | "storage") =>
    stack.kubectl("delete", "pod", "-l", `job-name=${stack.name}-${job}`, "--grace-period=1", "--wait=false");

/** Runs `pulumi up`, and kills the leader as the first member restarts. The update must still succeed. */
export async function upWithLeaderKilled(world: World): Promise<void> {
    const restart = await firstRestart(world);
    await Promise.all([world.stack.upped(), restart().then(() => killLeader(world))]);
}

/** Runs `pulumi up`, and kills the rollout's pod as the first member restarts. The update must fail. */
export async function upWithRolloutKilled(world: World): Promise<void> {
    const restart = await firstRestart(world);
    const [{ ok, text }] = await Promise.all([world.stack.up(), restart().then(() => killJob(world, "rollout"))]);
    assert.ok(!ok, text);
}

/** Runs `pulumi up`, and kills it as the first member restarts. */
export async function upWithPulumiKilled(world: World): Promise<void> {
    await world.stack.upUntil(await firstRestart(world));
}
