/** The findings about backups. Scheduled ones are checked by their result: the age of the newest verified one. */
import type { CoreV1Event, V1CronJob, V1Job } from "@kubernetes/client-node";

import { nextRunOf } from "../../components/etcd-cluster/for-cli";
import { findBackupResults, lastBackupFailure } from "../backups/results";
import { containerStatuses, createdAt } from "../cluster/pods";
import { findObject, jobEndCondition, podsOfJob, type View } from "../cluster/view";
import { formatAge, printable } from "../terminal/output";
import type { Finding } from "./finding";
import { resumeCommand } from "./protection";

/** How long a run may take to start, and to finish. */
const START_MS = 300_000;
const FINISH_MS = 3_600_000;
/** A node's clock may be behind that of the CronJob's controller. */
const SKEW_MS = 30_000;

/** The thresholds of the alerts EtcdArchiveBehind and EtcdArchiveUnverified. */
const MAX_LAG_SECONDS = 60;
const FIRST_VERIFICATION_SECONDS = 1800;

export function overdueFinding(view: View, warnings: CoreV1Event[], now: Date): Finding | undefined {
    const cronJob = findObject(view, "CronJob", view.cluster.names.backup);
    const results = findBackupResults(view) ?? {};
    const { schedule = "", timeZone = "Etc/UTC", suspend = false } = cronJob?.spec ?? {};
    const taken = 1000 * Number(results["proven-time"] ?? 0);
    const since = new Date((taken || +new Date(cronJob?.metadata?.creationTimestamp ?? now)) + SKEW_MS);
    const due = nextRunOf(schedule, timeZone, since, since);
    const failure = lastBackupFailure(results);
    if (!cronJob || !due || +now < +due + (suspend ? 0 : START_MS)) {
        return undefined;
    }
    const runs = runsSince(view, since);
    const unfinished = runs.find((job) => !jobEndCondition(job));
    // A run in progress excuses the delay only if no earlier run has ended without a backup.
    if (!suspend && failure === undefined && unfinished && unfinished === runs[0] && isOnTime(view, unfinished, now)) {
        return undefined;
    }
    const age = taken ? `the newest verified one is ${formatAge((+now - taken) / 1000)} old` : "there is none";
    const { cause, ...repair } = explain(view, cronJob, unfinished, failure, warnings);
    return {
        id: "backup-overdue",
        problem: `Backups are overdue: ${age}, and one was due ${formatAge((+now - +due) / 1000)} ago. ${cause}.`,
        data: "The data is safe, but the newest backup is older than planned.",
        manual: "docs/backups.md, 'When a backup fails'",
        ...repair,
    };
}

/** The backup CronJob's Jobs, oldest first. They include the Jobs of `backup now`. */
const runsSince = ({ objects, cluster }: View, since: Date): V1Job[] =>
    (objects as V1Job[])
        .filter(({ metadata }) =>
            metadata?.ownerReferences?.some(({ kind, name }) => kind === "CronJob" && name === cluster.names.backup),
        )
        .filter((job) => createdAt(job) > +since)
        .sort((a, b) => createdAt(a) - createdAt(b));

function isOnTime(view: View, job: V1Job, now: Date): boolean {
    const isRunning = podsOfJob(view, job.metadata?.name)
        .flatMap(containerStatuses)
        .some(({ state }) => state?.running);
    return +now - createdAt(job) < (isRunning ? FINISH_MS : START_MS);
}

function explain(
    { cluster }: View,
    cronJob: V1CronJob,
    job: V1Job | undefined,
    failure: string | undefined,
    warnings: CoreV1Event[],
): Pick<Finding, "advice" | "next"> & { cause: string } {
    const name = cluster.names.backup;
    if (cronJob.spec?.suspend) {
        return {
            cause: `The CronJob ${name} is suspended`,
            advice: "Once it is resumed, it makes up the last missed run.",
            next: resumeCommand(cluster, name),
        };
    }
    const isAboutRun = ({ involvedObject: { name: object = "" } }: CoreV1Event) =>
        object === name || new RegExp(`^${name}-\\d{8}`).test(object);
    // The CronJob's controller emits UnexpectedJob for each Job of `backup now`.
    const warning = warnings.filter((event) => isAboutRun(event) && event.reason !== "UnexpectedJob").at(-1)?.message;
    const state = job ? `Job ${job.metadata?.name} has not finished` : "No run has reported a result";
    return {
        cause: failure === undefined ? `${state}${warning ? `: ${printable(warning)}` : ""}` : "The last one failed",
        advice: "This takes a backup, or shows what stops it.",
        next: cluster.command("backup now"),
    };
}

/** A past gap is no finding, because no command can repair it. */
export function archiveFinding({ cluster, archive }: View, now: Date): Finding | undefined {
    if (!archive) {
        return undefined;
    }
    const shared = {
        data: "The data is safe, but losing all volumes would lose the recent writes.",
        manual: "docs/continuous-backups.md, 'When the archive has a problem'",
    };
    if ("silence" in archive) {
        const next = cluster.kubectlCommand(
            archive.isScaledToZero
                ? `scale deployment ${cluster.names.archiver} --replicas=1`
                : `describe deployment,pod --selector etcd-cluster/archiver,k8s-app=${cluster.name}`,
        );
        return {
            id: "archiver-down",
            problem: `Continuous backups ${archive.isUnasked ? "cannot be checked" : "have stopped"}: ${archive.silence}.`,
            next,
            ...shared,
        };
    }
    const { lagSeconds, hasBase, verified, startedAt, verifySeconds, problems } = archive;
    const cause = problems.length > 0 ? `: ${printable(problems.join("; "))}` : "";
    const repair = {
        advice: "Fix the cause. The archiver then catches up by itself.",
        next: cluster.command("status --watch"),
        ...shared,
    };
    if (lagSeconds > MAX_LAG_SECONDS) {
        return { id: "archive-behind", problem: `The archive is ${formatAge(lagSeconds)} behind${cause}.`, ...repair };
    }
    if (!hasBase && problems.length > 0) {
        return { id: "archive-unverified", problem: `The newest writes cannot be restored${cause}.`, ...repair };
    }
    const passedAt = verified?.time ?? archive.lastVerifiedAt;
    const age = (now.getTime() - (passedAt ?? startedAt)) / 1000;
    return age > FIRST_VERIFICATION_SECONDS + (passedAt === undefined ? 0 : 2 * verifySeconds)
        ? {
              id: "archive-unverified",
              problem: `The archive has not been verified for ${formatAge(age)}${cause}.`,
              ...repair,
          }
        : undefined;
}
