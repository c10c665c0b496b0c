/** The Jobs and CronJobs around the pods of job-pod.ts. */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { EXIT_KILLED, EXIT_TERMINATED, RESTORE_CONTAINER } from "../../../../backup-restore/contract";
import { namesOf } from "../../names";
import type { Options } from "../../settings/options";
import { annotationsOf, FORCED, metadata, NOT_AWAITED, type Annotations, type Metadata } from "../shared/metadata";
import { JOB_ROLES, type JobRole } from "./job-pod";

type Template = pulumi.Input<k8s.types.input.core.v1.PodTemplateSpec>;

/** A backstop for a pod that never starts. The scripts give up sooner if they see no progress. */
const DEADLINE_SECONDS = 1800;

/** By default, a scheduled run that is later than this is skipped. The next run does the same work. */
const STARTING_DEADLINE_SECONDS = 600;

/** A background Job must not fail, because the next `pulumi up` could not resume it. The pod that waits for the Job decides when to give up. */
const ENDLESS_RETRIES = 1000;

/** A completed Job cannot be resumed. With this many completions, a pod can succeed and still be followed by another. */
const ENDLESS_COMPLETIONS = 1000;

const metadataOf = (options: Options, role: JobRole, name: string): Metadata =>
    metadata(options, name, JOB_ROLES[role](options.name), role);

/** These pods do not count as failures, and are replaced. A restore that is killed may have stopped client writes. */
const AFTER_EVICTION = { action: "Ignore", onPodConditions: [{ type: "DisruptionTarget", status: "True" }] };
const AFTER_KILL = {
    action: "Ignore",
    onExitCodes: { containerName: RESTORE_CONTAINER, operator: "In", values: [EXIT_KILLED, EXIT_TERMINATED] },
};

interface Waiting {
    /** Only the Job's deadline ends a long wait: the provider's own timeout starts again whenever its cache resyncs. */
    deadlineSeconds?: number;
    annotations?: Annotations;
}

/** A Job that `pulumi up` waits for, and fails with. Its progress is shown through events (scripts/job/event.sh). */
export function awaitedJob(
    options: Options,
    role: JobRole,
    name: string,
    template: Template,
    waiting: Waiting = {},
): k8s.batch.v1.JobArgs {
    const { deadlineSeconds = DEADLINE_SECONDS, annotations } = waiting;
    return {
        metadata: {
            ...metadataOf(options, role, name),
            // The next `pulumi up` reruns a failed Job.
            annotations: annotationsOf(options, {
                "pulumi.com/replaceUnready": "true",
                "pulumi.com/timeoutSeconds": String(deadlineSeconds),
                // While the provider waits for a deletion, it shows the Job's old warnings. Only two restores must never overlap.
                ...(role !== "restore" && { "pulumi.com/deletionPropagationPolicy": "background" }),
                ...annotations,
            }),
        },
        spec: {
            // The scripts retry by themselves, so a second pod would fail in the same way. Exceeding the backoff limit is also
            // the only failure that Pulumi notices immediately.
            backoffLimit: 0,
            podFailurePolicy: { rules: [AFTER_EVICTION, ...(role === "restore" ? [AFTER_KILL] : [])] },
            activeDeadlineSeconds: deadlineSeconds,
            template,
        },
    };
}

/** A Job that Pulumi does not wait for. A suspended one runs once a pod has resumed it. */
export function backgroundJob(
    options: Options,
    role: JobRole,
    name: string,
    template: Template,
    state?: "suspended",
    more?: Annotations,
): k8s.batch.v1.JobArgs {
    // The pod that resumes the Job writes `suspend` too, so Pulumi must force its own value.
    const annotations = annotationsOf(options, { ...NOT_AWAITED, ...(state && FORCED), ...more });
    return {
        metadata: { ...metadataOf(options, role, name), annotations },
        spec: { ...(state && { suspend: true }), backoffLimit: ENDLESS_RETRIES, template },
    };
}

/** A suspended Job that can be resumed many times. Its pod suspends it again. */
export function resumableJob(options: Options, role: JobRole, name: string, template: Template): k8s.batch.v1.JobArgs {
    const job = backgroundJob(options, role, name, template, "suspended");
    return { ...job, spec: { ...(job.spec as k8s.types.input.batch.v1.JobSpec), completions: ENDLESS_COMPLETIONS } };
}

export function cronJob(
    options: Options,
    role: JobRole,
    name: string,
    schedule: Omit<k8s.types.input.batch.v1.CronJobSpec, "jobTemplate">,
    job: k8s.types.input.batch.v1.JobSpec,
): k8s.batch.v1.CronJobArgs {
    const own = metadataOf(options, role, name);
    const jobTemplate = { metadata: { labels: own.labels, annotations: annotationsOf(options) }, spec: job };
    return {
        metadata: own,
        spec: { startingDeadlineSeconds: STARTING_DEADLINE_SECONDS, ...schedule, jobTemplate },
    };
}

/** A CronJob that is not retried, because the next scheduled run does the same work. */
export function maintenanceCronJob(
    options: Options,
    role: "defragmentation" | "replacement",
    schedule: { schedule: string; timeZone?: string },
    job: k8s.types.input.batch.v1.JobSpec,
): k8s.batch.v1.CronJobArgs {
    // A Job whose node has died never finishes. With Forbid it would block all later runs.
    const runs = { concurrencyPolicy: "Replace", successfulJobsHistoryLimit: 1, failedJobsHistoryLimit: 1 };
    return cronJob(options, role, namesOf(options.name)[role], { ...schedule, ...runs }, { backoffLimit: 0, ...job });
}
