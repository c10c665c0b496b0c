// The planned ways in which all members restart, as docs/operations.md has them.
import type { EtcdView } from "./etcd";
import type { EtcdStack } from "./stack";
import { runbook, typed } from "../runbook";

export const restartLoop = (stack: EtcdStack) => typed(stack, runbook("Rolling changes")[1]!);

/** Each node is drained as soon as the one before is uncordoned: only the disruption budget keeps them apart. */
export async function drainAllNodes(stack: EtcdStack, view: EtcdView): Promise<void> {
    for (const node of new Set((await view.pods()).map((pod) => pod.node))) {
        await typed(stack, runbook("Drain a node")[0]!.replaceAll("NODE", node));
    }
    await view.settled(view.endpoints.length);
}
