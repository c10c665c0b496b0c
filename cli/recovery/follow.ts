/** Follows a request until the cluster serves again. The pods decide; this only watches, and deletes the volumes that the user named. */
import type { Cluster } from "../cluster/cluster";
import { endOf, hasQuorum, isHealthy, memberAt, readView, type Member, type View } from "../cluster/view";
import { awaitView, deleteVolume } from "../cluster/wait";
import type { SafetyOptions } from "../support/confirm";
import { EXIT, Refusal } from "../support/errors";
import { print, printable, say, sayOnce } from "../support/output";
import { isCompleted, ordinalOf, requestOf, withdraw, type Request } from "./request";
import { failureOf, deleteRestoreJob, progressOf, restoreJobOf, startRestoreJob } from "./restore-job";

export interface RecoveryOptions extends SafetyOptions {
    member?: number;
    /** The members whose volumes are lost for good. */
    replace?: number[];
}

/** A pod reports an obstacle that may be seconds old, and a new pod needs a moment to be scheduled. */
const GRACE_MS = 45_000;

/** The unfinished request that the same command has made earlier. */
export function resumable(view: View, purpose: string, { member }: RecoveryOptions): Request | undefined {
    const request = requestOf(view);
    if (request?.purpose !== purpose || (member !== undefined && member !== ordinalOf(request))) {
        return undefined;
    }
    return !isCompleted(view, request) || hasQuorum(view) ? request : undefined;
}

/** The lines of a plan that concern --replace. */
export function replacementPlan(view: View, { replace = [] }: RecoveryOptions): string[] {
    const names = replace.map((ordinal) => memberAt(view, ordinal).name);
    return names.length === 0
        ? []
        : [`Once the cluster serves, the PVCs of ${names.join(" and ")} are deleted, with any newer writes on them.`];
}

export async function follow(cluster: Cluster, request: Request, options: RecoveryOptions): Promise<number> {
    if (request.backup) {
        const view = await readView(cluster);
        if (!isCompleted(view, request)) {
            await startRestoreJob(view, request);
        }
    }
    const serving = await awaitRecovery(cluster, request);
    say(`- ${memberAt(serving, ordinalOf(request)).name} serves, and the others may join`);
    // A member that has answered needs no new volume: it quarantines its data and joins by itself.
    for (const member of serving.members.filter(
        ({ ordinal, report }) => options.replace?.includes(ordinal) && !report,
    )) {
        say(`- deleting the PVC and pod of ${member.name}`);
        await deleteVolume(cluster, member);
    }
    const since = performance.now();
    const isStuck = (member: Member) => isLost(member) && performance.now() - since > GRACE_MS;
    const view = await awaitView(cluster, "all members", ({ members }) =>
        members.every((each) => isHealthy(each) || isStuck(each)),
    );
    const lost = view.members.find((member) => !isHealthy(member));
    if (request.backup) {
        await deleteRestoreJob(cluster);
        say("Restart the applications that log in with a password. See docs/disaster-recovery.md, 'After a restore'.");
    }
    if (lost) {
        // The request stays, because it fences an old member that returns.
        const next = cluster.command(`member replace ${lost.ordinal}`);
        print(
            options,
            { recovered: true, next },
            `The cluster serves, but ${lost.name} has not returned. If its volume is lost for good, run: ${next}`,
        );
        return EXIT.unhealthy;
    }
    await withdraw(view, request);
    print(options, { recovered: true }, `recovered: all ${view.members.length} members are Ready`);
    return EXIT.ok;
}

const isLost = ({ pod, silence }: Member): boolean =>
    silence !== undefined || (pod?.status?.conditions?.some(({ reason }) => reason === "Unschedulable") ?? false);

async function awaitRecovery(cluster: Cluster, request: Request): Promise<View> {
    const report = sayOnce();
    let blockedSince = Infinity;
    return awaitView(cluster, "the recovery", async (view) => {
        const job = restoreJobOf(view, request);
        (job ? await progressOf(cluster) : []).forEach(report);
        if (isCompleted(view, request)) {
            return memberAt(view, ordinalOf(request)).report?.hasQuorum === true;
        }
        if (view.state?.["recovery-begun"] === request.request) {
            return false;
        }
        if (requestOf(view)?.request !== request.request) {
            throw new Error(
                `another command or pulumi up has superseded this request. Next: ${cluster.command("doctor")}`,
            );
        }
        // The Job reports obstacles itself, and overrides the veto in a confirmed rollback.
        const decides = !request.backup || endOf(job)?.type === "Complete";
        const hold = view.state?.["recovery-hold"] ?? "";
        blockedSince = hold.startsWith(`${request.request}: `) ? Math.min(blockedSince, performance.now()) : Infinity;
        const obstacle =
            (job && failureOf(view, job)) ??
            (decides &&
                view.state?.["recovery-refused"] === request.request &&
                "a quorum exists, and has vetoed the request");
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
        throw job ? new Error(`not restored: ${problem}`) : new Refusal(`${problem}.`);
    });
}
