/** Waits for a state of the cluster, and reports what the members are doing meanwhile. */
import { setTimeout as sleep } from "timers/promises";

import { logOnce } from "../support/output";
import type { Cluster } from "./cluster";
import { byState, isHealthy } from "./evidence";
import type { Code } from "./reason";
import { readView, memberReason, type Member, type View } from "./view";

const POLL_MS = 2000;
/** A member may have to receive a database of many gigabytes. */
export const LIMIT_MINUTES = 30;
/** Members pass through these states in every recovery. The caller reports a state that lasts. */
const TRANSIENT: Code[] = ["wait-recovery-blocked", "wait-voters", "queued"];

/** Returns the first view for which `isDone` holds. A failed reading is retried, because the API server may be down briefly. */
export async function awaitView(
    cluster: Cluster,
    goal: string,
    isDone: (view: View) => boolean | Promise<boolean>,
): Promise<View> {
    const report = logOnce();
    const end = performance.now() + LIMIT_MINUTES * 60_000;
    while (performance.now() < end) {
        const view = await readView(cluster).catch((error: Error) => report(error.message));
        if (view && (await isDone(view))) {
            return view;
        }
        for (const member of view?.members.filter((each) => !isHealthy(each)) ?? []) {
            // The advice after the first sentence is for a reader who is not already waiting.
            const { code, text } = memberReason(member);
            const reason = code === "silent" ? "the pod does not answer" : text.split(". ")[0]!;
            report(`${member.name}: ${TRANSIENT.includes(code) ? "waiting for an earlier step" : reason}`);
        }
        await sleep(POLL_MS);
    }
    throw new Error(`timed out after ${LIMIT_MINUTES} min waiting for ${goal}. Next: ${cluster.command("doctor")}`);
}

/** Waits until the member has a new pod, and `isDone` holds for it. */
export function awaitSuccessor(cluster: Cluster, { name, pod }: Member, isDone = isHealthy): Promise<View> {
    const isSuccessor = (each: Member) => each.name === name && each.pod?.metadata?.uid !== pod?.metadata?.uid;
    return awaitView(cluster, `the new pod ${name}`, ({ members }) => members.filter(isSuccessor).some(isDone));
}

/**
 * Deletes a member's PVC and pod. The StatefulSet recreates both. A pod on a dead node would never finish stopping, but one that is
 * Ready gets its grace period even if it does not answer.
 */
export async function deleteVolume(cluster: Cluster, member: Member): Promise<void> {
    const { claim, pod, report, isReady } = member;
    if (claim) {
        await cluster.remove("persistentvolumeclaims", claim);
    }
    if (pod) {
        const canStop = byState(member, { serving: true, down: report !== undefined, unknown: isReady });
        await cluster.remove("pods", pod, canStop ? undefined : 0);
    }
}
