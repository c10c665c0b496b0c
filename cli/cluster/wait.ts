/** Waits for a state of the cluster, and reports what the members are doing meanwhile. */
import { poll } from "../../components/etcd-cluster/for-cli";
import { afterFirstChange, Refusal } from "../terminal/errors";
import { log, logOnce } from "../terminal/output";
import type { Step } from "../terminal/plan";
import type { Cluster } from "./cluster";
import { byState, isHealthy } from "./evidence";
import type { Code } from "./reason";
import { clusterTime, isUnasked, readView, memberReason, type Member, type View } from "./view";

const POLL_MS = 2000;
/** A member may have to receive a database of many gigabytes. */
export const LIMIT_MINUTES = 30;
/** Members pass through these states in every recovery. The caller reports a state that lasts. */
const TRANSIENT: Code[] = ["wait-recovery-blocked", "wait-all-empty", "wait-voters", "held-generation", "queued"];

/** Returns the first view for which `isDone` holds. A failed reading is retried, because the API server may be down briefly. */
export async function awaitView(
    cluster: Cluster,
    goal: string,
    isDone: (view: View) => boolean | Promise<boolean>,
    read: (cluster: Cluster) => Promise<View> = readView,
): Promise<View> {
    const report = logOnce();
    const done = await poll({ everyMs: POLL_MS, limitMs: LIMIT_MINUTES * 60_000 }, async () => {
        const view = await read(cluster).catch((error: Error) =>
            // An update has changed the cluster's version meanwhile, so waiting cannot help.
            error instanceof Refusal ? afterFirstChange()(error) : report(error.message),
        );
        if (view && (await isDone(view))) {
            return view;
        }
        for (const member of view?.members.filter((each) => !isHealthy(each) && !isUnasked(each)) ?? []) {
            // The advice after the first sentence is for a reader who is not already waiting.
            const { code, text } = memberReason(member);
            const reason = code === "silent" ? "the pod does not answer" : text.split(". ")[0]!;
            report(`${member.name}: ${TRANSIENT.includes(code) ? "waiting for an earlier step" : reason}`);
        }
        return undefined;
    });
    if (!done) {
        throw new Error(`timed out after ${LIMIT_MINUTES} min waiting for ${goal}. Next: ${cluster.command("doctor")}`);
    }
    return done;
}

/** Waits until the member has a new pod, and `isDone` holds for it. */
export function awaitSuccessor(cluster: Cluster, { name, pod }: Member, isDone = isHealthy): Promise<View> {
    const isSuccessor = (each: Member) => each.name === name && each.pod?.metadata?.uid !== pod?.metadata?.uid;
    return awaitView(cluster, `the new pod ${name}`, async (view) => {
        const old = view.members.find((each) => each.name === name && !isSuccessor(each));
        if (old?.pod && blocksVolumeDeletion(view, old)) {
            log(`- ${name} has not stopped within its grace period: deleting the pod by force`);
            await cluster.remove("pods", old.pod, 0);
        }
        return view.members.filter(isSuccessor).some(isDone);
    });
}

/**
 * Whether the pod has outlasted its grace period, as on a hung disk or a dead node, while its PVC is being deleted. With a PVC that
 * stays, a deletion by force could start a second etcd on the same data.
 */
function blocksVolumeDeletion(view: View, { pod, claim }: Member): boolean {
    const graceEnds = pod?.metadata?.deletionTimestamp;
    const now = clusterTime(view);
    if (!graceEnds || !claim?.metadata?.deletionTimestamp || now === undefined) {
        return false;
    }
    return now * 1000 > +new Date(graceEnds);
}

/**
 * Deletes a member's PVC and pod. The StatefulSet recreates both. A pod on a dead node or a hung disk would never finish
 * stopping, but one that is Ready gets its grace period even if it does not answer.
 */
export async function deleteVolume(cluster: Cluster, member: Member): Promise<void> {
    const { claim, pod, report, isReady, hasHungDisk } = member;
    if (claim) {
        await cluster.remove("persistentvolumeclaims", claim);
    }
    if (pod) {
        const canStop = byState(member, {
            serving: true,
            down: report !== undefined,
            unknown: isReady && !hasHungDisk,
        });
        await cluster.remove("pods", pod, canStop ? undefined : 0);
    }
}

export const volumeDeletion = ({ name, claim }: Member): Step => ({
    action: "delete-volume",
    member: name,
    claim: claim?.metadata?.uid,
});
