/** Follows a request until the cluster serves again. The pods decide; this only watches, and deletes the volumes that the user named. */
import { parseBackupName } from "../../archiver/contract";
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
import { findObject, jobEndCondition, memberAt, memberNamed, readView, type Member, type View } from "../cluster/view";
import { awaitView, deleteVolume } from "../cluster/wait";
import { afterFirstChange, EXIT, Refusal } from "../terminal/errors";
import { printable, log, logOnce } from "../terminal/output";
import { carryOut, type Plan, type Result, type Step } from "../terminal/plan";
import { planContinuation, type RecoveryOptions } from "./plan";
import { deleteRestoreJob, fetchRestoreProgress, startRestoreJob } from "./restore-job";

/** A pod reports an obstacle that may be seconds old, and a new pod needs a moment to be scheduled. */
const GRACE_MS = 45_000;
/** A pod whose volume does not mount looks like one that is starting. */
const START_MS = 420_000;

/** Continues the request of an earlier command. `alreadyDone` means that the data was replaced before this one started. */
export function resume(view: View, request: Request, options: RecoveryOptions): Promise<number> {
    const plan = planContinuation(view, request, options);
    const alreadyDone = isCompleted(view, request);
    return carryOut(view.cluster, options, plan, async () => {
        // A restore that has begun cannot be abandoned, so it gets a new Job if its own has failed or is gone.
        const current = await readView(view.cluster);
        const job = findRestoreJob(current, request);
        if (
            request.backup &&
            hasBegun(current, request) &&
            !isCompleted(current, request) &&
            (!job || jobEndCondition(job)?.type === "Failed")
        ) {
            await startRestoreJob(current, request);
        }
        return follow(view.cluster, request, plan, alreadyDone);
    });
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
    const undo = request.confirmation ? undoCommand(serving) : undefined;
    const value = { recovered: true, alreadyDone, undo };
    const undoLine = undo
        ? `\nTo undo the rollback: ${undo}`
        : request.confirmation
          ? `\nTo undo the rollback, restore the safety backup that this points out: ${cluster.command("backup list")}`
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

/** The command that restores the safety backup. Undefined if its Job is gone, or a later backup has replaced its record. */
function undoCommand(view: View): string | undefined {
    const { cluster } = view;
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
    let blockedSince = Infinity;
    return awaitView(cluster, "the recovery", async (view) => {
        const job = findRestoreJob(view, request);
        const { pods = [], obstacle: stuck } = job ? await pollJob(cluster, cluster.names.restoreNow) : {};
        [...(stuck ? [`waiting: ${stuck}`] : []), ...(job ? await fetchRestoreProgress(cluster) : [])].forEach(report);
        if (isCompleted(view, request)) {
            return memberAt(view, requestedOrdinal(request)).report?.hasQuorum === true;
        }
        if (hasBegun(view, request)) {
            return false;
        }
        if (findRequest(view)?.request !== request.request) {
            throw new Error(
                `another command or pulumi up has superseded this request. Next: ${cluster.command("doctor")}`,
            );
        }
        // The Job reports obstacles itself, and overrides the veto in a confirmed rollback.
        const decides = !request.backup || jobEndCondition(job)?.type === "Complete";
        const hold = view.state?.["recovery-hold"] ?? "";
        blockedSince = hold.startsWith(`${request.request}: `) ? Math.min(blockedSince, performance.now()) : Infinity;
        const end = jobEndCondition(job);
        const failure =
            end?.type === "Failed" &&
            ((pods.at(-1) && findPodFailure(pods.at(-1)!, "place")) ?? printable(end.message ?? "the Job failed"));
        const refusal = hasExpired(view, findRequest(view)!)
            ? "the request has expired"
            : "a quorum exists, and has vetoed the request";
        const obstacle =
            failure ||
            (request.backup && !job && `Job ${cluster.names.restoreNow} was deleted`) ||
            (decides && isRefused(view, request) && refusal);
        const problem =
            obstacle ||
            (decides &&
                performance.now() - blockedSince > GRACE_MS &&
                printable(hold.slice(request.request.length + 2)));
        if (!problem) {
            return false;
        }
        await withdraw(view, request);
        await deleteRestoreJob(cluster);
        throw request.backup ? new Error(`not restored: ${problem}`) : new Refusal(`${problem}.`);
    });
}
