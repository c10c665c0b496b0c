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

import { backupLabelsOf, namesOf } from "../names";
import type { EtcdOptions } from "../config/options";
import { withDefaultResources } from "../pods/resources";
import type { Backup } from "./fields";
import { AWAITED, ONE_TRY } from "../pods/jobs";
import { backupPod } from "./cron-job";
import { volumeJobVariables } from "./store-pod";
import { jobPod, scriptContainer } from "../pods/job-pod";
import { labelled, metadata, NOT_AWAITED } from "../shared/metadata";
import { jobEnvironment, scriptEnvironment, SMALL } from "../pods/pod";
import type { Scripts } from "../shared/scripts";
import { podVolumes, scriptMounts } from "../pods/volumes";
import { migrationVariables } from "../storage/jobs";

/** A backstop for the gate, whose own timeouts are shorter. */
const DEADLINE_SECONDS = 4200;

/** The gate decides when the backup has failed, and suspends it. The next `pulumi up` could not resume a failed Job. */
const RETRIES = 1000;

export function beforeChangeJob(
    options: EtcdOptions,
    backup: Backup,
    scripts: Scripts,
    initialClusterToken: pulumi.Input<string>,
): k8s.batch.v1.JobArgs {
    // The reason is part of the pod template, so each change gets a new Job. It is stored in backup manifests.
    const volumes =
        options.confirmStorageMigration === undefined ? "" : ` on volumes of ${options.confirmStorageMigration}`;
    const reason = `before a change to ${options.replicas} of ${options.version}${volumes}`;
    const template = backupPod(options, backup, scripts, initialClusterToken, reason);
    return suspendedJob(options, namesOf(options.name).beforeChange, template);
}

/** A Job that runs `template` once a pod has resumed it. */
export function suspendedJob(
    options: EtcdOptions,
    name: string,
    template: k8s.types.input.core.v1.PodTemplateSpec,
): k8s.batch.v1.JobArgs {
    return {
        metadata: {
            ...metadata(options, name),
            labels: labelled(options, backupLabelsOf(options.name), "backup"),
            // The Job may never run, and a pod also writes `suspend`.
            annotations: { ...NOT_AWAITED, "pulumi.com/patchForce": "true" },
        },
        spec: { suspend: true, backoffLimit: RETRIES, template },
    };
}

/** The Job that Pulumi waits for. */
export function backupGate(
    options: EtcdOptions,
    backup: Backup,
    scripts: Scripts,
    initialClusterToken: pulumi.Input<string>,
): k8s.batch.v1.JobArgs {
    const names = namesOf(options.name);
    return {
        metadata: {
            ...metadata(options, names.backupGate),
            labels: labelled(options, backupLabelsOf(options.name), "backup"),
            annotations: { ...AWAITED, "pulumi.com/timeoutSeconds": String(DEADLINE_SECONDS) },
        },
        spec: {
            ...ONE_TRY,
            activeDeadlineSeconds: DEADLINE_SECONDS,
            template: jobPod(options, "backup", backupLabelsOf(options.name), {
                serviceAccountName: names.backup,
                containers: [
                    scriptContainer(options, "backup/gate.sh", {
                        name: "gate",
                        image: options.toolboxImage,
                        env: [
                            ...scriptEnvironment(options, initialClusterToken),
                            ...jobEnvironment(),
                            { name: "BACKUP_JOB", value: names.beforeChange },
                            ...volumeJobVariables(options),
                            { name: "RESULTS_NAME", value: names.backup },
                            { name: "BEFORE_CHANGE", value: backup.beforeChange },
                            { name: "WANTED_REPLICAS", value: String(options.replicas) },
                            { name: "WANTED_IMAGE", value: options.image },
                            ...migrationVariables(options),
                        ],
                        // kubectl needs about 50 MB.
                        resources: withDefaultResources(SMALL, options.helperResources),
                        volumeMounts: scriptMounts,
                    }),
                ],
                volumes: podVolumes(options, scripts, scriptMounts),
            }),
        },
    };
}
