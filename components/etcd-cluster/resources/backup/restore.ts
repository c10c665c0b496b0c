/** The restore Job, which exists while `recoverSnapshot` is set, and the Job for its safety backup. */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { namesOf } from "../../names";
import { storeSource } from "../../settings/formats/recovery-points";
import { input, type Options } from "../../settings/options";
import { derive } from "../../util/unresolved";
import type { Logins } from "../clients/logins";
import { awaitedJob, backgroundJob } from "../pods/jobs";
import { variables } from "../pods/variables";
import { backupPod } from "./cron-job";
import { RESTORE_DEADLINE_SECONDS, restorePod } from "./restore-pod";
import { RESTORING_KEYS, withBackup, type RestoringOptions } from "./store-pod";

export function restoreJob(
    options: Options,
    token: pulumi.Input<string>,
    request: pulumi.Input<string>,
    logins?: Logins,
): k8s.batch.v1.JobArgs {
    const { restore: job, safetyBackup: safetyJob } = namesOf(options.name);
    const stored = storeSource(options.recoverSnapshot);
    const pod = restorePod(options, token, {
        job,
        safetyJob,
        request,
        source: stored ?? `file:${options.recoverSnapshot}`,
        isInStore: stored !== undefined,
        logins,
        approval: variables({ CONFIRMATION: input(options, "confirmRollback") }),
    });
    return awaitedJob(options, "restore", job, pod, { deadlineSeconds: RESTORE_DEADLINE_SECONDS });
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
    const template = backupPod({ ...options, backup: { ...options.backup, retention: "bucket" } }, token, reason, true);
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
