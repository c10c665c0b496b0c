// The planned restarts of all members that docs/operations.md describes.
import type { EtcdView } from "./etcd";
import type { EtcdStack } from "./stack";
import { runbook, typed } from "../runbook";

export const restartAll = (stack: EtcdStack) => typed(stack, runbook("Rolling changes")[0]!);

/** Drains each node as soon as the previous one is uncordoned, so only the disruption budget paces the evictions. */
export async function drainAllNodes(stack: EtcdStack, view: EtcdView): Promise<void> {
    for (const node of new Set((await view.pods()).map((pod) => pod.node))) {
        await typed(stack, runbook("Drain a node")[0]!.replaceAll("NODE", node));
    }
    await view.settled(view.endpoints.length);
}
