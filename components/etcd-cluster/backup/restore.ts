/**
 * The restore Job, which exists while `recoverSnapshot` names a backup. It downloads the backup, tests it, and copies it to
 * the target member's volume, where the member treats it like any snapshot file. The work is split between the store's
 * credentials (`fetch`), the root password (`prepare-backup`) and the permission to exec into a member (`place`).
 */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { input, type Options } from "../config/options";
import { namesOf } from "../names";
import { scriptContainer } from "../pods/job-pod";
import { awaitedJob, backgroundJob } from "../pods/jobs";
import { jobEnvironment, POD_UID, scriptEnvironment, SMALL } from "../pods/pod";
import { withDefaultResources } from "../pods/resources";
import { variables } from "../pods/variables";
import { scriptMounts } from "../pods/volumes";
import { derive } from "../util/unresolved";
import { backupPod } from "./cron-job";
import { hasIdentity } from "./store";
import {
    backupAccount,
    etcdImageContainer,
    RESTORING_KEYS,
    storeContainer,
    storePod,
    withBackup,
    withWorkSpace,
    WORK,
    type RestoringOptions,
} from "./store-pod";

/** A backstop for the scripts' timeouts: 20 minutes to download, 20 to copy, and 10 for the member's pod to start. */
const DEADLINE_SECONDS = 3600;
export const ROLLBACK_DEADLINE_SECONDS = 2 * DEADLINE_SECONDS;

const TOKEN_MOUNT = { name: "account", mountPath: "/var/run/secrets/kubernetes.io/serviceaccount", readOnly: true };

/** `backupName` selects the backup. `request` is the recovery request, "ORDINAL NONCE FILE". */
interface Restore {
    backupName: string;
    request: pulumi.Input<string>;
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
    const deadlineSeconds = rollback ? ROLLBACK_DEADLINE_SECONDS : DEADLINE_SECONDS;
    return awaitedJob(options, "restore", job, pod, { deadlineSeconds });
}

export function restorePod(
    options: RestoringOptions,
    token: pulumi.Input<string>,
    { backupName, request, job, rollback }: RestorePod,
): k8s.types.input.core.v1.PodTemplateSpec {
    const names = namesOf(options.name);
    const env = [...scriptEnvironment(options, token), POD_UID];
    const fetch = storeContainer(options, "backup/fetch.sh", "fetch", [
        ...env,
        ...variables({ BACKUP_SELECTOR: backupName, DESIRED_VERSION: options.version }),
    ]);
    const place = scriptContainer(options, "backup/place.sh", {
        name: "place",
        env: [
            ...env,
            ...jobEnvironment(),
            { name: "RECOVERY", value: request },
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
    return storePod(options, "restore", {
        // A cloud identity belongs to one ServiceAccount, so a restore then runs as the backups do.
        serviceAccountName: hasIdentity(options.backup) ? backupAccount(options) : job,
        // Only `place` gets a token.
        automountServiceAccountToken: false,
        containers: [
            withWorkSpace(options, fetch),
            etcdImageContainer(options, "backup/prepare.sh", "prepare-backup", env),
            place,
        ],
        volumes: [tokenVolume()],
    });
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

/** The ServiceAccount volume that Kubernetes would otherwise mount into every container. */
function tokenVolume(): k8s.types.input.core.v1.Volume {
    const namespace = { path: "namespace", fieldRef: { apiVersion: "v1", fieldPath: "metadata.namespace" } };
    return {
        name: TOKEN_MOUNT.name,
        projected: {
            sources: [
                { serviceAccountToken: { path: "token", expirationSeconds: 3607 } },
                { configMap: { name: "kube-root-ca.crt", items: [{ key: "ca.crt", path: "ca.crt" }] } },
                { downwardAPI: { items: [namespace] } },
            ],
        },
    };
}
