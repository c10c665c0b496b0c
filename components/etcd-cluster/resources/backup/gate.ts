/**
 * The backup before a change uses two Jobs, which Pulumi creates before it updates the StatefulSet. The before-change
 * Job takes the backup and starts suspended. Pulumi waits for the gate Job (scripts/backup/gate.sh), which compares the
 * change with the StatefulSet and resumes the backup if members will leave, or get another image or new volumes.
 *
 * With this design no pod needs permission to create Jobs, which would expose every Secret in the namespace. A change
 * that needs no backup does not pull the backup images either.
 */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { namesOf } from "../../names";
import { resolved, type Options } from "../../settings/options";
import { derive } from "../../util/unresolved";
import { JOB_KEYS, jobPod, scriptContainer } from "../pods/job-pod";
import { awaitedJob, backgroundJob } from "../pods/jobs";
import { jobEnvironment, scriptEnvironment } from "../pods/pod";
import { migrationVariables } from "../storage/jobs";
import { backupPod } from "./cron-job";
import { RESTORING_KEYS, volumeJobVariables, withBackup } from "./store-pod";

/** A backstop for the gate, whose own timeouts are shorter. */
const DEADLINE_SECONDS = 4200;

export function beforeChangeJob(options: Options, token: pulumi.Input<string>): k8s.batch.v1.JobArgs {
    // The reason is part of the pod template, so each change gets a new Job. It is stored in backup manifests.
    const volumes =
        options.confirmStorageMigration === undefined ? "" : ` on volumes of ${options.confirmStorageMigration}`;
    const pod = withBackup(options, RESTORING_KEYS, (plain) =>
        backupPod(
            plain,
            token,
            derive(plain.images.version, (version) => `before a change to ${plain.replicas} of ${version}${volumes}`),
        ),
    );
    return backgroundJob(options, "backup", namesOf(options.name).beforeChange, pod, "suspended");
}

/** The Job that Pulumi waits for. It decides when the backup has failed, and suspends it. */
export function backupGate(options: Options, token: pulumi.Input<string>): k8s.batch.v1.JobArgs {
    const names = namesOf(options.name);
    const pod = resolved(options, JOB_KEYS, (plain) => {
        const env = [
            ...scriptEnvironment(plain, token),
            ...jobEnvironment(),
            { name: "BACKUP_JOB", value: names.beforeChange },
            ...volumeJobVariables(plain),
            { name: "RESULTS_NAME", value: names.backup },
            { name: "BEFORE_CHANGE", value: plain.layout.backup!.beforeChange },
            { name: "DESIRED_REPLICAS", value: String(plain.replicas) },
            { name: "DESIRED_IMAGE", value: plain.images.etcd },
            ...migrationVariables(plain),
        ];
        const containers = [scriptContainer(plain, "backup/gate.sh", { name: "gate", env })];
        return jobPod(plain, "backup", { serviceAccountName: names.backup, containers });
    });
    return awaitedJob(options, "backup", names.backupGate, pod, { deadlineSeconds: DEADLINE_SECONDS });
}

/** Whether the gate will take a backup, for the preview. `backup_reason` in scripts/backup/gate.sh has the same rule, and decides. */
export function needsBackup(
    live: { replicas: number; image?: string },
    desired: { replicas: number; image?: string; volumes?: string },
): boolean {
    return (
        live.replicas > 0 &&
        (desired.replicas < live.replicas || desired.volumes !== undefined || desired.image !== live.image)
    );
}
