/** `status`: the members, the alarms, the rollout, the certificate and the backups. */
import { setTimeout as sleep } from "timers/promises";

import type { V1CronJob } from "@kubernetes/client-node";

import { nextRunOf, type BackupResults, type Metrics } from "../../../components/etcd-cluster/for-cli";
import { describeArchive, readArchive } from "../../backups/archive-state";
import { findBackupResults, describeResults, isInPreviousStore, NOT_SCHEDULED } from "../../backups/results";
import { findFirstExpiry } from "../../cluster/certificates";
import type { Cluster } from "../../cluster/cluster";
import { byQuorum, cannotSee, isHealthy } from "../../cluster/evidence";
import { isRollbackAlarm } from "../../cluster/membership";
import { readPendingChange } from "../../cluster/pending-change";
import { describeRequest, findPendingRequest } from "../../cluster/recovery-request";
import { findReplacement, type Replacement } from "../../cluster/replacement";
import {
    isUnasked,
    desiredReplicas,
    ExecForbidden,
    findObject,
    hasAlarm,
    memberReason,
    quotaBytes,
    readViewOfAnyVersion,
    readViewOfObjects,
    rolloutState,
    type ArchiveState,
    type Member,
    type View,
} from "../../cluster/view";
import { overdueFinding } from "../../diagnosis/backups";
import { describeSlowness, findSlowness, isSustained, type Slowness } from "../../diagnosis/slow";
import { EXIT } from "../../terminal/errors";
import {
    describePlace,
    formatAge,
    formatSize,
    print,
    printable,
    table,
    type OutputOptions,
} from "../../terminal/output";

/** The JSON output, so the field names are public. */
export interface Status {
    cluster: string;
    namespace: string;
    context?: string;
    members: Row[];
    quorum?: "serving" | "down" | "unknown";
    alarms: string[];
    /** The disks and networks that are slow now. Absent if there is none. */
    slowness?: Slowness[];
    /** A recovery or restore of this command that may still replace the data. */
    request?: string;
    /** Why no member could list the members. The rows then come from the pods alone. */
    problem?: string;
    /** `outdated` pods run an older revision of the StatefulSet. */
    pods: { wanted: number; ready: number; outdated: number };
    rollout?: "running" | "failed";
    /** The database size in bytes at which etcd refuses writes. */
    quota?: number;
    /** The certificate that expires first, and when. */
    certificate?: string;
    certificateEnds?: Date;
    /** The current or last automatic replacement, with `replaceLostMemberAfter`. */
    replacement?: Replacement;
    /** Absent if backups are not enabled. */
    backups?: BackupResults;
    /** Absent without continuous backups. */
    archive?: ArchiveState;
    nextBackup?: Date;
    backupsSuspended?: true;
    /** The newest verified backup is not in the store that `backup` names now. */
    backupsMoved?: true;
    /** Why the newest verified backup is older than the schedule allows. */
    backupsOverdue?: string;
    nextDefragmentation?: Date;
}

interface Row extends Record<"name" | "id" | "role" | "version" | "dbSize" | "health", string> {
    dbBytes?: number;
    raftIndex?: number;
    /** Entries behind the newest member. The members are not read at the same instant. */
    lag?: number;
    reason?: string;
}

const WATCH_MS = 2000;

export async function status(cluster: Cluster, options: OutputOptions & { watch?: boolean }): Promise<number> {
    for (let shown = ""; ; await sleep(WATCH_MS)) {
        const current = await readStatus(cluster).catch((error: Error) => {
            if (!options.watch) {
                throw error;
            }
            return error.message;
        });
        const text = typeof current === "string" ? current : describe(current, cluster);
        if (options.watch && process.stdout.isTTY) {
            console.clear();
        }
        if (text !== shown || process.stdout.isTTY) {
            const value = typeof current === "string" ? { problem: current } : current;
            print(options, value, process.stdout.isTTY && !process.env.NO_COLOR ? coloured(text) : text);
        }
        shown = text;
        if (!options.watch) {
            const { quorum, problem } = current as Status;
            return quorum === "serving" && !problem ? EXIT.ok : EXIT.failed;
        }
    }
}

async function readStatus(cluster: Cluster): Promise<Status> {
    let view: View;
    try {
        view = await readViewOfAnyVersion(cluster, true);
    } catch (error) {
        if (!(error instanceof ExecForbidden)) {
            throw error;
        }
        const problem = "Without the permission pods/exec, this shows only what Kubernetes knows of the members.";
        return { ...buildStatus(await readViewOfObjects(cluster)), problem };
    }
    // The StatefulSet also counts pods whose revision differs only by an annotation, for which no rollout restarts them.
    const pendingChange = await readPendingChange(cluster, view.members, view.statefulSet);
    return buildStatus({ ...view, pendingChange, archive: await readArchive(view) });
}

export function buildStatus(view: View, now = new Date()): Status {
    const { names, name, namespace, context } = view.cluster;
    const { otherVersion } = view;
    const ready = view.members.filter(({ isReady }) => isReady).length;
    const request = findPendingRequest(view);
    const expiry = findFirstExpiry(view, now);
    const problem = view.problem && `no member could show the member table: ${view.problem}`;
    const slowness = findSlowness(view).filter((each) => isSustained(each) || each.verdict === "new");
    return {
        cluster: name,
        namespace,
        context,
        members: memberRows(view).map((row) => withSpeed(row, slowness)),
        quorum: byQuorum(view, { serving: "serving", down: "down", unknown: "unknown" } as const),
        alarms: describeAlarms(view, now),
        slowness: slowness.length > 0 ? slowness : undefined,
        request: request && describeRequest(request),
        problem: otherVersion
            ? `${otherVersion.problem} This shows only what Kubernetes knows of them.`
            : byQuorum(view, { serving: problem, down: problem, unknown: cannotSee(view) }),
        pods: { wanted: desiredReplicas(view), ready, outdated: view.pendingChange?.members.length ?? 0 },
        rollout: rolloutState(view),
        quota: quotaBytes(view),
        certificate: expiry?.certificate,
        certificateEnds: expiry?.ends,
        replacement: findReplacement(view, +now),
        backups: findBackupResults(view),
        archive: view.archive,
        nextBackup: nextRun(findObject(view, "CronJob", names.backup), now),
        backupsSuspended: findObject(view, "CronJob", names.backup)?.spec?.suspend ? true : undefined,
        backupsMoved: isInPreviousStore(view) || undefined,
        backupsOverdue: overdueFinding(view, [], now)?.problem,
        nextDefragmentation: nextRun(findObject(view, "CronJob", names.defragmentation), now),
    };
}

/** One row for each pod, and for each listed member that has none. */
function memberRows({ members, membership, oldMembers = [] }: View): Row[] {
    const newest = Math.max(
        ...[...members.map(({ report }) => report), ...oldMembers].map((each) => each?.metrics?.raftIndex ?? 0),
    );
    const unknown = { role: "-", version: "-", dbSize: "-", health: "unreachable" };
    const measuredRow = (name: string, { id, role, version, dbSize, raftIndex }: Metrics, hasQuorum: boolean): Row => {
        const alarm = membership?.alarms.find(({ memberId }) => memberId === id)?.type;
        const serves = hasQuorum && !membership?.alarms.some(({ type }) => type === "CORRUPT");
        const health = alarm ?? (role === "learner" ? role : serves ? "healthy" : "unhealthy");
        const figures = { dbSize: formatSize(dbSize), dbBytes: dbSize, raftIndex, lag: newest - raftIndex };
        return { name, id, role, version, ...figures, health };
    };
    const memberRow = (member: Member): Row => {
        const { name, report } = member;
        const reason = isHealthy(member) ? undefined : memberReason(member).text;
        if (!report?.metrics) {
            return {
                name,
                id: membership?.members.find((each) => each.name === name)?.id ?? "-",
                ...unknown,
                ...(report && { health: "stopped" }),
                ...(isUnasked(member) && { health: "unknown" }),
                reason,
            };
        }
        return { ...measuredRow(name, report.metrics, report.hasQuorum), reason };
    };
    const rows = [
        ...members.map(memberRow),
        ...oldMembers.flatMap(({ name, metrics, hasQuorum }) =>
            metrics ? [measuredRow(printable(name), metrics, hasQuorum)] : [],
        ),
    ];
    const others = membership?.members.filter(({ id }) => !rows.some((row) => row.id === id)) ?? [];
    return [...rows, ...others.map(({ id, name }) => ({ name: printable(name) || "(not started)", id, ...unknown }))];
}

function withSpeed(row: Row, slowness: Slowness[]): Row {
    const isSlow = slowness.some((each) => each.member === row.name && isSustained(each));
    return isSlow && row.health === "healthy" ? { ...row, health: "slow" } : row;
}

function describeAlarms(view: View, now: Date): string[] {
    const full = view.membership?.alarms.filter(({ type }) => type === "NOSPACE") ?? [];
    const expiry = findFirstExpiry(view, now);
    return [
        full.some(isRollbackAlarm) && "alarm NOSPACE: a rollback has stopped client writes.",
        !full.every(isRollbackAlarm) && "alarm NOSPACE: a database is full, and all members refuse writes.",
        hasAlarm(view, "CORRUPT") && "alarm CORRUPT: members have inconsistent data.",
        expiry && expiry.ends < now && `alarm CERTIFICATE: ${expiry.certificate} has expired, so new connections fail.`,
    ].filter((line) => typeof line === "string");
}

function nextRun(job: V1CronJob | undefined, now: Date): Date | undefined {
    const { schedule, timeZone = "Etc/UTC", suspend } = job?.spec ?? {};
    const last = job?.status?.lastScheduleTime ?? job?.metadata?.creationTimestamp;
    return schedule && !suspend ? nextRunOf(schedule, timeZone, now, new Date(last ?? now)) : undefined;
}

export function describe(status: Status, cluster: Cluster, now = Date.now()): string {
    const { members, alarms, problem, pods, rollout, quota, certificateEnds: expiry, backups } = status;
    const { archive, nextBackup, nextDefragmentation } = status;
    const until = (date: Date) => `in ${formatAge((date.getTime() - now) / 1000)}`;
    const cells = members.map(({ name, id, role, version, dbSize, dbBytes, raftIndex, lag, health }) => {
        const used = dbBytes !== undefined && quota ? `${Math.round((100 * dbBytes) / quota)}%` : "-";
        return [name, id, role, version, dbSize, used, String(raftIndex ?? "-"), String(lag ?? "-"), health];
    });
    const namesWith = (reason: string) => members.filter((each) => each.reason === reason).map(({ name }) => name);
    const reasons = [...new Set(members.flatMap(({ reason }) => reason ?? []))].map(
        (reason) => `${namesWith(reason).join(", ")}: ${reason}`,
    );
    const problemLines = [
        ...alarms,
        ...(status.request ? [`pending: ${status.request}`] : []),
        ...(problem ? [problem] : []),
        ...reasons,
        ...(status.slowness ?? []).map((each) => describeSlowness([each])),
        ...(status.backupsOverdue ? [status.backupsOverdue] : []),
    ];
    const unscheduled = status.backupsSuspended ? "none, because the CronJob is suspended" : NOT_SCHEDULED;
    const lines = [
        table([["NAME", "ID", "ROLE", "VERSION", "DB-SIZE", "QUOTA", "RAFT-INDEX", "LAG", "HEALTH"], ...cells]),
        problemLines.length > 0 && `${problemLines.join("\n")}\nNext: ${cluster.command("doctor")}\n`,
        `cluster: ${describePlace(cluster)}`,
        `pods: ${pods.ready} of ${pods.wanted} Ready${pods.outdated > 0 ? `, ${pods.outdated} on an older revision` : ""}`,
        rollout && `rollout: ${rollout}; see ${cluster.kubectlCommand(`logs job/${cluster.names.rollout} -c rollout`)}`,
        quota && `database quota: ${(quota / 1e6).toFixed(0)} MB`,
        expiry &&
            `certificates: ${status.certificate} ${+expiry > now ? `expires first, ${until(expiry)}` : "has EXPIRED"}`,
        status.replacement && `replacement: ${status.replacement.text}`,
        describeResults(backups, now),
        status.backupsMoved &&
            `that backup is in a previous store, which backup list and restore do not read: ${cluster.command("backup now")}`,
        backups && `next backup: ${nextBackup ? until(nextBackup) : unscheduled}`,
        archive && describeArchive(archive, now),
        nextDefragmentation && `next defragmentation: ${until(nextDefragmentation)}`,
    ];
    return lines.filter(Boolean).join("\n");
}

const RED = 31;
const GREEN = 32;
const YELLOW = 33;

/** Colors the last word of each row by its meaning. */
export function coloured(text: string): string {
    const colours: [RegExp, number][] = [
        [/\b(healthy)$/gm, GREEN],
        [/\b(learner|slow)$/gm, YELLOW],
        [/\b(unhealthy|unreachable|stopped|NOSPACE|CORRUPT|EXPIRED)$/gm, RED],
        [/^(alarm .*|no member .*)$/gm, RED],
    ];
    return colours.reduce((all, [pattern, colour]) => all.replace(pattern, `\x1b[${colour}m$1\x1b[0m`), text);
}
