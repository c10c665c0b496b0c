/** Follows a request until the cluster serves again. The pods decide; this only watches, and deletes the volumes that the user named. */
import type { V1Job, V1Pod } from "@kubernetes/client-node";

import { parseBackupName } from "../../archiver/contract";
import { RESTORE_CONTAINER } from "../../components/etcd-cluster/for-cli";
import { findBackupResults } from "../backups/results";
import type { Cluster } from "../cluster/cluster";
import { isHealthy, quorumSurvives } from "../cluster/evidence";
import { disrupt } from "../cluster/lock";
import { findPodFailure, pollJob } from "../cluster/pods";
import {
    hasBegun,
    hasExpired,
    isCompleted,
    isRefused,
    requestedOrdinal,
    findRequest,
    findRestoreJob,
    withdraw,
    type Request,
} from "../cluster/recovery-request";
import { findObject, jobEndCondition, memberAt, memberNamed, type Member, type View } from "../cluster/view";
import { awaitView, deleteVolume } from "../cluster/wait";
import { afterFirstChange, EXIT, Refusal } from "../terminal/errors";
import { printable, quoted, log, logOnce } from "../terminal/output";
import { carryOut, type Plan, type Result, type Step } from "../terminal/plan";
import { planContinuation, type RecoveryOptions } from "./plan";
import { attending, deleteRestoreJob, fetchRestoreProgress } from "./restore-job";
import { safetyCopyName, saveSafetyCopyIfDue } from "./safety-copy";

/** A pod reports an obstacle that may be seconds old, and a new pod needs a moment to be scheduled. */
const GRACE_MS = 45_000;
/** A pod whose volume does not mount looks like one that is starting. */
const START_MS = 420_000;

const VETOED = "a quorum exists, and has vetoed the request";

/** Continues the request of an earlier command. `alreadyDone` means that the data was replaced before this one started. */
export function resume(view: View, request: Request, options: RecoveryOptions): Promise<number> {
    const plan = planContinuation(view, request, options);
    const alreadyDone = isCompleted(view, request);
    const following = () => follow(view.cluster, request, plan, alreadyDone);
    return carryOut(view.cluster, options, plan, () =>
        request.safety === "file" ? attending(view.cluster, request.request, following) : following(),
    );
}

export async function follow(cluster: Cluster, request: Request, plan: Plan, alreadyDone = false): Promise<Result> {
    const serving = await awaitRecovery(cluster, request);
    log(`- ${memberAt(serving, requestedOrdinal(request)).name} serves, and the others may join`);
    for (const step of plan.steps.filter(({ action }) => action === "delete-volume")) {
        await replaceLostVolume(cluster, step).catch(afterFirstChange());
    }
    const since = performance.now();
    const isStuck = (member: Member) =>
        !member.report && !member.isReady && performance.now() - since > (isUnreachable(member) ? GRACE_MS : START_MS);
    const view = await awaitView(cluster, "all members", ({ members }) =>
        members.every((each) => isHealthy(each) || isStuck(each)),
    );
    const lost = view.members.find((member) => !isHealthy(member));
    if (request.backup && findRestoreJob(view, request)) {
        await deleteRestoreJob(cluster);
    }
    log(
        "Restart the applications that log in with a password. See docs/disaster-recovery.md, 'After a recovery or restore'.",
    );
    const undo = undoCommand(serving, request);
    const value = { recovered: true, alreadyDone, undo };
    const undoLine = undo
        ? `\nTo undo this: ${undo}`
        : request.safety === "store"
          ? `\nTo undo this, restore the safety backup that this points out: ${cluster.command("backup list")}`
          : "";
    if (lost) {
        // The request stays, because it fences an old member that returns.
        const next = cluster.command(`member replace ${lost.ordinal}`);
        const text = `The cluster serves, but ${lost.name} has not returned. If its volume is lost for good, run: ${next}`;
        return { value: { ...value, next }, text: text + undoLine, code: EXIT.unhealthy };
    }
    await withdraw(view, request);
    return {
        value,
        text: `recovered${alreadyDone ? " by the earlier command" : ""}: all ${view.members.length} members are Ready${undoLine}`,
    };
}

/** The command that restores the safety copy. Undefined without one, if its Job is gone, or if a later backup has replaced its record. */
function undoCommand(view: View, { request, safety }: Request): string | undefined {
    const { cluster } = view;
    if (safety !== "store") {
        return safety === "file" ? cluster.command(`restore ${quoted(safetyCopyName(cluster, request))}`) : undefined;
    }
    const { proven = "", "proven-run": run } = findBackupResults(view) ?? {};
    const isSafetyBackup = run && run === findObject(view, "Job", cluster.names.safetyNow)?.metadata?.uid;
    const name = parseBackupName(proven.split("/").at(-1)!);
    return isSafetyBackup && name ? cluster.command(`restore backup:${name}`) : undefined;
}

/** Deletes a volume that --replace names, unless its member answers. That member quarantines its data and joins by itself. */
const replaceLostVolume = (cluster: Cluster, { member: name, claim }: Step): Promise<void> =>
    disrupt(cluster, `--replace ${name}`, (view) => {
        const member = memberNamed(view, name!);
        if (member.report || member.isReady || member.claim?.metadata?.uid !== claim) {
            return async () => {};
        }
        if (!quorumSurvives(view, member)) {
            return `the other members must confirm a quorum without ${name}`;
        }
        return () => {
            log(`- deleting the PVC and pod of ${name}`);
            return deleteVolume(cluster, member);
        };
    });

const isUnreachable = ({ pod, execError, isReady }: Member): boolean =>
    (execError !== undefined && !isReady) ||
    (pod?.status?.conditions?.some(({ reason }) => reason === "Unschedulable") ?? false);

async function awaitRecovery(cluster: Cluster, request: Request): Promise<View> {
    const report = logOnce();
    const findObstacle = request.backup ? findRestoreObstacle : watchRecoveryObstacles();
    return awaitView(cluster, "the recovery", async (view) => {
        const job = findRestoreJob(view, request);
        const { pods = [], obstacle: stuck } = job ? await pollJob(cluster, cluster.names.restoreNow) : {};
        [...(stuck ? [`waiting: ${stuck}`] : []), ...(job ? await fetchRestoreProgress(cluster) : [])].forEach(report);
        const failure = findJobFailure(job, pods);
        if (isCompleted(view, request) || hasBegun(view, request)) {
            return hasFinished(view, request, failure);
        }
        if (findRequest(view)?.request !== request.request) {
            throw new Error(
                `another command or pulumi up has superseded this request. Next: ${cluster.command("doctor")}`,
            );
        }
        const problem = failure ?? (await findObstacle(view, request));
        if (!problem) {
            return false;
        }
        await withdraw(view, request);
        if (job) {
            await deleteRestoreJob(cluster);
        }
        throw request.backup ? new Error(`not restored: ${problem}`) : new Refusal(`${problem}.`);
    });
}

const findJobFailure = (job: V1Job | undefined, pods: V1Pod[]): string | undefined =>
    jobEndCondition(job)?.type === "Failed"
        ? ((pods.at(-1) && findPodFailure(pods.at(-1)!, RESTORE_CONTAINER)) ??
          printable(jobEndCondition(job)!.message ?? "the Job failed"))
        : undefined;

/** A restore has finished once its Job has checked the logins. The member continues without a Job that has failed earlier. */
function hasFinished(view: View, request: Request, failure?: string): boolean {
    if (
        failure?.startsWith("login") ||
        (failure?.startsWith("held") && !isCompleted(view, request) && isBlocked(view, request))
    ) {
        throw new Error(failure);
    }
    const job = findRestoreJob(view, request);
    const serves = isCompleted(view, request) && memberAt(view, requestedOrdinal(request)).report?.hasQuorum === true;
    return serves && (!job || job.spec?.suspend === true || jobEndCondition(job) !== undefined);
}

const isBlocked = ({ state }: View, { request }: Request): boolean =>
    state?.["recovery-hold"]?.startsWith(`${request}: `) ?? false;

/** The Job reports its obstacles itself, and overrides the veto in a rollback. This also saves the safety copy that it may wait for. */
async function findRestoreObstacle(view: View, request: Request): Promise<string | undefined> {
    const job = findRestoreJob(view, request);
    if (!job || job.spec?.suspend) {
        return `Job ${view.cluster.names.restoreNow} was ${job ? "suspended" : "deleted"}`;
    }
    if (jobEndCondition(job)) {
        return isRefused(view, request) ? VETOED : undefined;
    }
    if (request.safety !== "file") {
        return undefined;
    }
    return saveSafetyCopyIfDue(view, request.request).then(
        () => undefined,
        (error: Error) => `cannot save the safety copy: ${error.message}. The data is unchanged, and writes resume`,
    );
}

function watchRecoveryObstacles(): (view: View, request: Request) => string | undefined {
    let blockedSince = Infinity;
    return (view, request) => {
        blockedSince = isBlocked(view, request) ? Math.min(blockedSince, performance.now()) : Infinity;
        if (isRefused(view, request)) {
            return hasExpired(view, findRequest(view)!) ? "the request has expired" : VETOED;
        }
        const isLasting = performance.now() - blockedSince > GRACE_MS;
        return isLasting ? printable(view.state!["recovery-hold"]!.slice(request.request.length + 2)) : undefined;
    };
}
