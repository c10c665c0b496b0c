/** Ways to interrupt a `pulumi up` that is migrating the cluster. */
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

/** Kills the rollout's pod without a grace period, which fails its Job. */
export const killRollout = ({ stack }: World) =>
    stack.kubectl("delete", "pod", "-l", `job-name=${stack.name}-rollout`, "--grace-period=1", "--wait=false");
