/**
 * The restore Job, which exists while `recoverSnapshot` names a backup. It downloads the backup, turns it into a tested data
 * directory, and copies that to the target member's volume. The work is split between the store's
 * credentials (`fetch`), the root password (`prepare-backup`) and the permission to exec into a member (`place`).
 * For a point of the continuous backups, `courier` and `replay` take the place of `fetch`.
 */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { namesOf } from "../../names";
import { hasIdentity } from "../../settings/formats/backup";
import { withDefaultResources } from "../../settings/formats/resources";
import { input, type Options } from "../../settings/options";
import { derive } from "../../util/unresolved";
import { scriptContainer } from "../pods/job-pod";
import { awaitedJob, backgroundJob } from "../pods/jobs";
import { jobEnvironment, POD_UID, scriptEnvironment, SMALL } from "../pods/pod";
import { variables } from "../pods/variables";
import { scriptMounts, TOKEN_MOUNT, tokenVolume } from "../pods/volumes";
import { PROGRAM_MOUNT, programVolume } from "./archiver-bundle";
import { courier, programContainer, programTools } from "./archiver-containers";
import { backupPod } from "./cron-job";
import {
    backupAccount,
    etcdImageContainer,
    RESTORING_KEYS,
    storeContainer,
    storePod,
    withBackup,
    withWorkSpace,
    WORK,
    workMebibytes,
    type RestoringOptions,
} from "./store-pod";

/** A backstop for the scripts' timeouts: 20 minutes to download, 20 to copy, and 10 for the member's pod to start. */
const DEADLINE_SECONDS = 3600;
/** Extra time for a replay: in the part of the archive that is older than a day, an hour of writes may lie between two bases. */
const REPLAY_SECONDS = 3 * 3600;

export const deadlineOf = ({ rollback, replays }: Pick<RestorePod, "rollback" | "replays">): number =>
    (rollback ? 2 : 1) * DEADLINE_SECONDS + (replays ? REPLAY_SECONDS : 0);

/** `backupName` selects the backup. `request` is the recovery request, "ORDINAL NONCE FILE". */
interface Restore {
    backupName: string;
    request: pulumi.Input<string>;
    /** Whether `backupName` selects a point of the continuous backups. */
    replays?: boolean;
}

interface RestorePod extends Restore {
    /** The name of the Job and of its ServiceAccount. */
    job: string;
    rollback?: { confirmation: pulumi.Input<string>; safetyJob: string };
}

export function restoreJob(options: Options, token: pulumi.Input<string>, restore: Restore): k8s.batch.v1.JobArgs {
    const { restore: job, safetyBackup: safetyJob } = namesOf(options.name);
    const confirmation = input(options, "confirmRollback");
    const rollback = confirmation === undefined ? undefined : { confirmation, safetyJob };
    const pod = withBackup(options, RESTORING_KEYS, (plain) => restorePod(plain, token, { ...restore, job, rollback }));
    const deadlineSeconds = deadlineOf({ ...restore, rollback });
    return awaitedJob(options, "restore", job, pod, { deadlineSeconds });
}

export function restorePod(
    options: RestoringOptions,
    token: pulumi.Input<string>,
    { backupName, request, job, rollback, replays }: RestorePod,
): k8s.types.input.core.v1.PodTemplateSpec {
    const names = namesOf(options.name);
    const env = [...scriptEnvironment(options, token), POD_UID];
    const selecting = [...env, ...variables({ BACKUP_SELECTOR: backupName, DESIRED_VERSION: options.images.version })];
    // The replay needs no login.
    const replay = {
        ...programContainer(options, "replay", "restore", selecting),
        volumeMounts: [...scriptMounts, WORK, PROGRAM_MOUNT],
    };
    const fetching = replays
        ? [withWorkSpace(options, replay), courier(options, selecting)]
        : [withWorkSpace(options, storeContainer(options, "backup/fetch.sh", "fetch", selecting))];
    const place = scriptContainer(options, "backup/place.sh", {
        name: "place",
        env: [
            ...env,
            ...jobEnvironment(),
            ...variables({ RECOVERY: request, CLIENT_SECONDS: replays && String(REPLAY_SECONDS) }),
            ...(rollback
                ? variables({
                      CONFIRMATION: rollback.confirmation,
                      SAFETY_JOB: rollback.safetyJob,
                      SAFETY_RESULTS: names.backup,
                  })
                : []),
        ],
        resources: withDefaultResources({ ...SMALL, limits: { memory: "256Mi" } }, options.helperResources),
        volumeMounts: [...scriptMounts, WORK, TOKEN_MOUNT],
    });
    const pod = {
        // A cloud identity belongs to one ServiceAccount, so a restore then runs as the backups do.
        serviceAccountName: hasIdentity(options.backup) ? backupAccount(options) : job,
        // Only `place` gets a token.
        automountServiceAccountToken: false,
        initContainers: replays ? programTools(options) : [],
        containers: [...fetching, etcdImageContainer(options, "backup/prepare.sh", "prepare-backup", env), place],
        volumes: [tokenVolume(), ...(replays ? [programVolume(options)] : [])],
    };
    return storePod(options, "restore", pod, workMebibytes(options));
}

/** The backup of the data that a rollback replaces. It deletes nothing, because retention might delete the rollback's target. */
export function safetyBackupJob(options: Options, token: pulumi.Input<string>): k8s.batch.v1.JobArgs {
    const names = namesOf(options.name);
    // The reason is part of the pod template, so each confirmation gets a new Job.
    const pod = withBackup(options, [...RESTORING_KEYS, "confirmRollback"], (plain) =>
        safetyBackupPod(plain, token, `before a rollback to ${plain.confirmRollback}`, names.restore),
    );
    return backgroundJob(options, "backup", names.safetyBackup, pod, "suspended");
}

export function safetyBackupPod(
    options: RestoringOptions,
    token: pulumi.Input<string>,
    reason: string,
    restoringJob: string,
): k8s.types.input.core.v1.PodTemplateSpec {
    const template = backupPod({ ...options, backup: { ...options.backup, retention: "bucket" } }, token, reason);
    // The restore pod has mounted the volume, which may attach to only one node.
    return options.backup.volume === undefined ? template : besideJob(restoringJob, template);
}

function besideJob(
    job: string,
    template: k8s.types.input.core.v1.PodTemplateSpec,
): k8s.types.input.core.v1.PodTemplateSpec {
    const spec = template.spec as k8s.types.input.core.v1.PodSpec;
    const term = { labelSelector: { matchLabels: { "job-name": job } }, topologyKey: "kubernetes.io/hostname" };
    const podAffinity = { requiredDuringSchedulingIgnoredDuringExecution: [term] };
    const affinity = derive(spec.affinity, (others) => ({ ...others, podAffinity }));
    return { ...template, spec: { ...spec, affinity } };
}
