/**
 * The backup CronJob. Its pod runs four steps in sequence, one container each (backup-restore/steps/). It has its
 * own pod template and scripts, so changing it restarts no member. Only the two containers that use the store mount its
 * credentials.
 */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { BACKUP_STEPS } from "../../../../backup-restore/contract";
import { namesOf } from "../../names";
import type { Backup } from "../../settings/formats/backup";
import type { Options } from "../../settings/options";
import { shortestInterval } from "../../settings/values/cron";
import { cronJob } from "../pods/jobs";
import { jobEnvironment, POD_UID, scriptEnvironment } from "../pods/pod";
import { variables, type Variables } from "../pods/variables";
import { programVolume } from "./archiver-bundle";
import { programContainer, programTools, storeProgram } from "./archiver-containers";
import {
    backupAccount,
    RESTORING_KEYS,
    storePod,
    withBackup,
    withWorkSpace,
    workMebibytes,
    type RestoringOptions,
} from "./store-pod";

/** The time limit of a backup, including its retries, once the members are reachable. */
const DEADLINE_SECONDS = 3600;
const WEEK_SECONDS = 7 * 86_400;
/** Each retry is a new pod and uses a new name in the store. */
const RETRIES = 2;

/** How long a run waits for a node and for the members, which may be switched off. By then the next run is due, so none pile up. */
const secondsToWait = ({ schedule }: Backup): number =>
    Math.max(0, Math.min(shortestInterval(schedule), WEEK_SECONDS) - DEADLINE_SECONDS);

export function backupCronJob(options: Options, token: pulumi.Input<string>): k8s.batch.v1.CronJobArgs {
    const schedule = {
        schedule: withBackup(options, [], ({ backup }) => backup.schedule),
        timeZone: withBackup(options, [], ({ backup }) => backup.timeZone),
        // A Job whose node has died never finishes. With Forbid it would block all later backups. Concurrent
        // backups use different names.
        concurrencyPolicy: "Allow",
        // Kubernetes makes up the last missed run, however late.
        startingDeadlineSeconds: undefined,
        successfulJobsHistoryLimit: 3,
        failedJobsHistoryLimit: 3,
    };
    const template = withBackup(options, RESTORING_KEYS, (plain) => backupPod(plain, token));
    const activeDeadlineSeconds = withBackup(options, [], ({ backup }) => secondsToWait(backup) + DEADLINE_SECONDS);
    const job = { backoffLimit: RETRIES, activeDeadlineSeconds, template };
    return cronJob(options, "backup", namesOf(options.name).backup, schedule, job);
}

/** `reason` is recorded in the backup's manifest. */
export function backupPod(
    options: RestoringOptions,
    token: pulumi.Input<string>,
    reason?: pulumi.Input<string>,
): k8s.types.input.core.v1.PodTemplateSpec {
    const env = [
        ...scriptEnvironment(options, token),
        POD_UID,
        ...jobEnvironment(),
        { name: "RESULTS_NAME", value: namesOf(options.name).backup },
        ...(reason === undefined ? lateness(options.backup) : [{ name: "REASON", value: reason }]),
    ];
    const [first, ...later] = BACKUP_STEPS.map(({ name, needs }) =>
        needs === "store"
            ? storeProgram(options, name, ["backup", name], [...env, ...retention(options.backup)])
            : programContainer(options, name, ["backup", name], env),
    );
    const pod = {
        serviceAccountName: backupAccount(options),
        initContainers: [...programTools(options), withWorkSpace(options, first!), ...later.slice(0, -1)],
        containers: later.slice(-1),
        volumes: [programVolume(options)],
    };
    return storePod(options, "backup", pod, workMebibytes(options));
}

const lateness = (backup: Backup): Variables =>
    variables({ LATE_SECONDS: String(secondsToWait(backup)), HOLDS_VOLUME: backup.volume !== undefined && "yes" });

function retention({ keep, recoveryWindow }: Backup): Variables {
    return Object.entries({ ...keep, ...(recoveryWindow && { bases: "yes" }) }).map(([period, count]) => ({
        name: `KEEP_${period.toUpperCase()}`,
        value: String(count),
    }));
}
