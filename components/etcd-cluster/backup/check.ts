/**
 * The Job that tests the store (scripts/backup/check.sh). Its pod template holds the store's settings, so it runs again
 * whenever they change, and after a failure.
 */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import type { EtcdOptions } from "../config/options";
import type { Backup } from "./fields";
import { backupLabelsOf, namesOf } from "../names";
import { AWAITED, ONE_TRY } from "../pods/jobs";
import { labelled, metadata } from "../shared/metadata";
import { jobEnvironment, POD_UID, scriptEnvironment } from "../pods/pod";
import type { Scripts } from "../shared/scripts";
import { podVolumes, scriptMounts } from "../pods/volumes";
import { backupAccount, storeContainer, storePod } from "./store-pod";

/** Ends the wait for a pod that cannot start because its image, volume or ServiceAccount is missing. */
const DEADLINE_SECONDS = 300;

export function storeCheckJob(
    options: EtcdOptions,
    backup: Backup,
    scripts: Scripts,
    initialClusterToken: pulumi.Input<string>,
): k8s.batch.v1.JobArgs {
    // No script reads this. The cloud identity is not part of a pod, and a change to it must repeat the check.
    const identity = { name: "CHECKED_IDENTITY", value: JSON.stringify(backup.serviceAccountAnnotations ?? {}) };
    const env = [...scriptEnvironment(options, initialClusterToken), POD_UID, ...jobEnvironment(), identity];
    return {
        metadata: {
            ...metadata(options, namesOf(options.name).backupCheck),
            labels: labelled(options, backupLabelsOf(options.name), "backup"),
            annotations: { ...AWAITED, "pulumi.com/timeoutSeconds": String(DEADLINE_SECONDS) },
        },
        spec: {
            ...ONE_TRY,
            activeDeadlineSeconds: DEADLINE_SECONDS,
            template: storePod(options, backup, "backup", {
                serviceAccountName: backupAccount(options),
                containers: [storeContainer(options, backup, "backup/check.sh", "check-store", env)],
                volumes: podVolumes(options, scripts, scriptMounts),
            }),
        },
    };
}
