/** How long a member has been down, and how long each state may last before the doctor stops advising to wait. */
import type { CoreV1Event } from "@kubernetes/client-node";

import type { Code } from "../cluster/reason";
import { etcdContainerStatus, jobEndCondition, findObject, quotaBytes, type Member, type View } from "../cluster/view";

/** The usual duration of the states that may end by themselves. */
const USUAL_SECONDS: Partial<Record<Code, number>> = {
    "crash-unknown": 300,
    leaving: 300,
    other: 180,
    queued: 600,
    restoring: 300,
    starting: 300,
    "unready-no-leader": 300,
    "wait-expansion": 900,
    "wait-quorum": 300,
    "wait-recovery": 600,
};

/** The lowest rate that is assumed for a member that receives or loads its database. */
const BYTES_PER_SECOND = 5e6;

/** When the pod was last Ready, or else created. In milliseconds, and NaN without a pod. */
export function downSince({ pod }: Member): number {
    const { creationTimestamp, deletionTimestamp, deletionGracePeriodSeconds = 0 } = pod?.metadata ?? {};
    const ready = pod?.status?.conditions?.find(({ type }) => type === "Ready");
    if (ready?.status === "True") {
        return +new Date(deletionTimestamp ?? NaN) - deletionGracePeriodSeconds * 1000;
    }
    return +new Date(ready?.lastTransitionTime ?? creationTimestamp ?? NaN);
}

/** The kubelet sets the Ready condition when it first sees a pod, so a last transition that early means the pod was never Ready. */
export const wasNeverReady = (member: Member): boolean =>
    downSince(member) - +new Date(member.pod?.metadata?.creationTimestamp ?? NaN) < 10_000;

/** The probe fails for up to this long before the pod's Ready condition changes. */
const LEAD_MS = 60_000;

export const predatesFault = (member: Member, time: Date | undefined): boolean =>
    +new Date(time ?? NaN) < downSince(member) - LEAD_MS;

/** The warnings about the member's current pod and PVC since it went down, oldest first. */
export function currentWarnings(member: Member, warnings: CoreV1Event[]): CoreV1Event[] {
    const uids = [member.pod, member.claim].flatMap((object) => object?.metadata?.uid ?? []);
    return warnings.filter(
        ({ involvedObject, lastTimestamp }) =>
            uids.includes(involvedObject.uid!) && !predatesFault(member, lastTimestamp),
    );
}

/** For how many seconds the state has lasted, if that is longer than usual. */
export function overdueSeconds(view: View, member: Member, code: Code, now: Date): number | undefined {
    const { restore, restoreNow } = view.cluster.names;
    const isRecovery = code === "restoring" || code === "wait-recovery";
    // A restore Job has its own deadlines.
    if (isRecovery && [restore, restoreNow].some((name) => isRunning(view, name))) {
        return undefined;
    }
    // A member that has been down for long may have made progress just now.
    const started = code === "crash-unknown" ? undefined : etcdContainerStatus(member)?.state?.running?.startedAt;
    const unchanged = isRecovery || code === "starting" ? member.report?.statusSeconds : undefined;
    const seconds = Math.min(
        (+now - Math.max(downSince(member), +new Date(started ?? 0))) / 1000,
        unchanged ?? Infinity,
    );
    const sizes = view.members.map(({ report }) => report?.metrics?.dbSize ?? 0);
    const bytes = (!isRecovery && Math.max(...sizes)) || (quotaBytes(view) ?? 0);
    const usual = (USUAL_SECONDS[code] ?? Infinity) + (member.report ? bytes / BYTES_PER_SECOND : 0);
    return seconds > usual ? seconds : undefined;
}

function isRunning(view: View, name: string): boolean {
    const job = findObject(view, "Job", name);
    return job !== undefined && !job.spec?.suspend && !jobEndCondition(job);
}
