/** Follows a request until the cluster serves again. The pods decide; this only watches, and deletes the volumes that the user named. */
import type { Cluster } from "../cluster/cluster";
import { isHealthy, quorumSurvives } from "../cluster/evidence";
import { disrupt } from "../cluster/lock";
import {
    findObstacleOf,
    findRequest,
    findRestoreJob,
    hasBegun,
    hasExpired,
    isCompleted,
    isRefused,
    requestedOrdinal,
    VETOED,
    withdraw,
    type Request,
} from "../cluster/recovery-request";
import { LOST } from "../cluster/safety-copies";
import {
    memberAt,
    memberNamed,
    memberReason,
    readView,
    readViewOfObjects,
    type Member,
    type View,
} from "../cluster/view";
import { awaitView, deleteVolume } from "../cluster/wait";
import { afterFirstChange, EXIT, Refusal } from "../terminal/errors";
import { log } from "../terminal/output";
import { carryOut, type Plan, type Result, type Step } from "../terminal/plan";
import { checkRecoveredLogins } from "./logins";
import { planContinuation, type RecoveryOptions } from "./plan";
import { deleteRestoreJob } from "./restore-job";
import { RestoreProgress } from "./restore-progress";
import { finishSafetyCopy, undoCommand } from "./safety-copy";

/** A pod reports an obstacle that may be seconds old, and a new pod needs a moment to be scheduled. */
const GRACE_MS = 45_000;
/** A pod whose volume does not mount looks like one that is starting. */
const START_MS = 420_000;
const ASKING_MS = 30_000;

/** Continues the request of an earlier command. `alreadyDone` means that the data was replaced before this one started. */
export function resume(view: View, request: Request, options: RecoveryOptions): Promise<number> {
    const plan = planContinuation(view, request, options);
    const alreadyDone = isCompleted(view, request);
    return carryOut(view.cluster, options, plan, () => follow(view.cluster, request, plan, { alreadyDone }));
}

export async function follow(
    cluster: Cluster,
    request: Request,
    plan: Plan,
    resumed?: { alreadyDone: boolean },
): Promise<Result> {
    const alreadyDone = resumed?.alreadyDone ?? false;
    const serving = await awaitRecovery(cluster, request, resumed !== undefined);
    // The Job of a safety backup has reported that long ago.
    if (request.safety !== "store") {
        log(`- ${memberAt(serving, requestedOrdinal(request)).name} serves, and the others may join`);
    }
    const hasSafetyCopy = request.safety !== undefined && request.safety !== "none";
    const saved = hasSafetyCopy ? await finishSafetyCopy(serving, request) : undefined;
    for (const step of plan.steps.filter(({ action }) => action === "delete-volume")) {
        await replaceLostVolume(cluster, step).catch(afterFirstChange());
    }
    const since = performance.now();
    const isStuck = (member: Member): boolean => {
        const waited = performance.now() - since;
        return member.report
            ? lacksSpace(member) && waited > GRACE_MS
            : !member.isReady && waited > (isUnreachable(member) ? GRACE_MS : START_MS);
    };
    const view = await awaitView(cluster, "all members", ({ members }) =>
        members.every((each) => isHealthy(each) || isStuck(each)),
    );
    const stale = request.backup
        ? undefined
        : await checkRecoveredLogins(view, memberAt(view, requestedOrdinal(request)));
    const lost = view.members.find((member) => !isHealthy(member));
    if (request.backup && findRestoreJob(view, request)) {
        await deleteRestoreJob(cluster);
    }
    log(
        "Restart the applications that log in with a password. See docs/disaster-recovery.md, 'After a recovery or restore'.",
    );
    const undo = saved === undefined || saved === LOST ? undefined : undoCommand(cluster, request, saved);
    const value = { recovered: true, alreadyDone, undo };
    const undoLine = describeUndo(saved, undo);
    if (lost) {
        // The request stays, because it fences an old member that returns.
        const next = cluster.command(`member replace ${lost.ordinal}`);
        const problem = lacksSpace(lost)
            ? "has no space beside its quarantined data, which may hold newer writes. Raise storageSize, or to discard that data"
            : "has not returned. If its volume is lost for good";
        const text = `The cluster serves, but ${lost.name} ${problem}, run: ${next}`;
        return { value: { ...value, next }, text: text + undoLine, code: EXIT.unhealthy };
    }
    await withdraw(view, request);
    if (stale) {
        const text = `The cluster serves again. ${stale.problem} Run: ${stale.next}`;
        return { value: { ...value, next: stale.next }, text, code: EXIT.unhealthy };
    }
    return {
        value,
        text: `recovered${alreadyDone ? " by the earlier command" : ""}: all ${view.members.length} members are Ready${undoLine}`,
        code: saved === LOST ? EXIT.failed : undefined,
    };
}

function describeUndo(saved?: string, undo?: string): string {
    if (saved === LOST) {
        return "\nThis cannot be undone, because the volume with the previous data was lost before that data was saved.";
    }
    return saved === undefined ? "" : `\nTo undo this${undo ? `: ${undo}` : ", restore the file that was saved."}`;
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

const lacksSpace = (member: Member): boolean => memberReason(member).code === "held-quarantine";

const isUnreachable = ({ pod, execError, isReady }: Member): boolean =>
    (execError !== undefined && !isReady) ||
    (pod?.status?.conditions?.some(({ reason }) => reason === "Unschedulable") ?? false);

async function awaitRecovery(cluster: Cluster, request: Request, isResumed: boolean): Promise<View> {
    const progress = request.backup ? new RestoreProgress(request, isResumed) : undefined;
    const findRecoveryObstacle = watchRecoveryObstacles();
    const isRecovered = async (view: View): Promise<boolean> => {
        await progress?.read(view);
        if (isCompleted(view, request)) {
            const serves = memberAt(view, requestedOrdinal(request)).report?.hasQuorum === true;
            return serves && ((await progress?.hasFinished(view)) ?? true);
        }
        if (hasBegun(view, request)) {
            progress?.throwIfBlocked(view);
            return false;
        }
        if (findRequest(view)?.request !== request.request) {
            throw new Error(
                `another command or pulumi up has superseded this request. Next: ${cluster.command("doctor")}`,
            );
        }
        const problem = progress ? await progress.findObstacle(view) : findRecoveryObstacle(view, request);
        if (!problem) {
            return false;
        }
        await withdraw(view, request);
        await progress?.abandon(view);
        throw progress ? new Error(`not restored: ${problem}`) : new Refusal(`${problem}.`);
    };
    if (progress) {
        const isDelivered = (view: View) => hasBegun(view, request) || isCompleted(view, request) || isRecovered(view);
        await awaitView(cluster, "the restore", isDelivered, askingRarely());
    }
    return awaitView(cluster, "the recovery", isRecovered);
}

/** Asking the members takes CPU from the restore Job. But only they know why they do not begin. */
function askingRarely(): (cluster: Cluster) => Promise<View> {
    let asked = performance.now();
    return (cluster) => {
        if (performance.now() - asked < ASKING_MS) {
            return readViewOfObjects(cluster);
        }
        asked = performance.now();
        return readView(cluster);
    };
}

function watchRecoveryObstacles(): (view: View, request: Request) => string | undefined {
    let blockedSince = Infinity;
    return (view, request) => {
        const obstacle = findObstacleOf(view, request);
        blockedSince = obstacle ? Math.min(blockedSince, performance.now()) : Infinity;
        if (isRefused(view, request)) {
            return hasExpired(view, findRequest(view)!) ? "the request has expired" : VETOED;
        }
        return performance.now() - blockedSince > GRACE_MS ? obstacle : undefined;
    };
}
