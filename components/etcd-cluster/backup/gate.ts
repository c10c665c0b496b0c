/**
 * A backup before a change: two Jobs that are made before Pulumi touches the StatefulSet. One makes the backup, and is suspended until it is
 * wanted. The other one, the gate, is what Pulumi waits for: scripts/backup/gate.sh asks the StatefulSet what the change would do to it, and
 * resumes the first if members are to leave or to run another image. So nobody needs the right to create Jobs, which would be one to every
 * Secret of the namespace; and a change that needs no backup does not even pull the images that one takes.
 */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { backupLabelsOf, namesOf } from "../names";
import type { EtcdOptions } from "../config/options";
import { completed } from "../config/resources";
import type { Backup } from "../config/settings/backup-options";
import { AWAITED, ONE_TRY } from "../shared/awaited-job";
import { backupPod } from "./cron-job";
import { jobPod, scriptContainer } from "../shared/job-pod";
import { labelled, metadata } from "../shared/metadata";
import { jobEnvironment, scriptEnvironment, SMALL } from "../shared/pod";
import type { Scripts } from "../shared/scripts";
import { podVolumes, scriptMounts } from "../shared/volumes";

/** Of the gate, which has shorter limits of its own. */
const DEADLINE_SECONDS = 4200;

/** The gate decides when it has failed, and suspends it: a Job that has failed for good could not be resumed by the next `pulumi up`. */
const RETRIES = 1000;

/** The backup of before a change. */
export function beforeChangeJob(
    options: EtcdOptions,
    backup: Backup,
    scripts: Scripts,
    initialClusterToken: pulumi.Input<string>,
): k8s.batch.v1.JobArgs {
    const { replicas } = options;
    // Another change is another Job: what this says is part of what its pods run.
    const reason = `before a change to ${replicas} of ${options.version}`;
    return {
        metadata: {
            ...metadata(options, namesOf(options.name).beforeChange),
            labels: labelled(options, backupLabelsOf(options.name), "backup"),
            annotations: {
                // It may never run. Not skipAwait: that would not wait for its end either, and the next one has the same name.
                "pulumi.com/waitFor": "jsonpath={.metadata.uid}",
                // The gate has written `suspend` as well.
                "pulumi.com/patchForce": "true",
            },
        },
        spec: {
            suspend: true,
            backoffLimit: RETRIES,
            template: backupPod(options, backup, scripts, initialClusterToken, reason),
        },
    };
}

/** What Pulumi waits for. */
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
                            { name: "RESULTS_NAME", value: names.backup },
                            { name: "BEFORE_CHANGE", value: backup.beforeChange },
                            { name: "WANTED_REPLICAS", value: String(options.replicas) },
                            { name: "WANTED_IMAGE", value: options.image },
                        ],
                        // kubectl takes some 50 MB.
                        resources: completed(SMALL, options.helperResources),
                        volumeMounts: scriptMounts,
                    }),
                ],
                volumes: podVolumes(options, scripts, scriptMounts),
            }),
        },
    };
}
