/**
 * The backup CronJob. Its pod runs four steps in sequence, one container each (scripts/backup/lib/step.sh). It has its
 * own pod template and scripts, so changing it restarts no member. Only the two containers that use the store mount its
 * credentials.
 */
import type * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";

import { backupLabelsOf, namesOf } from "../names";
import type { EtcdOptions } from "../config/options";
import type { Backup } from "./fields";
import { backupAccount, etcdContainer, storeContainer, storePod, withWorkSpace } from "./store-pod";
import { labelled, metadata } from "../shared/metadata";
import { jobEnvironment, POD_UID, scriptEnvironment } from "../pods/pod";
import type { Scripts } from "../shared/scripts";
import { podVolumes, rootLoginMounts } from "../pods/volumes";

type Container = k8s.types.input.core.v1.Container;
type Variables = k8s.types.input.core.v1.EnvVar[];

/** A backup that is later than this is skipped. The next one replaces it. */
const STARTING_DEADLINE_SECONDS = 600;
/** The time limit of a backup, including its retries. */
const DEADLINE_SECONDS = 3600;
/** Each retry is a new pod and uses a new name in the store. */
const RETRIES = 2;

export function backupCronJob(
    options: EtcdOptions,
    backup: Backup,
    scripts: Scripts,
    initialClusterToken: pulumi.Input<string>,
): k8s.batch.v1.CronJobArgs {
    const labels = labelled(options, backupLabelsOf(options.name), "backup");
    return {
        metadata: { ...metadata(options, namesOf(options.name).backup), labels },
        spec: {
            schedule: backup.schedule,
            timeZone: backup.timeZone,
            // A Job whose node has died never finishes. With Forbid it would block all later backups. Concurrent
            // backups use different names.
            concurrencyPolicy: "Allow",
            startingDeadlineSeconds: STARTING_DEADLINE_SECONDS,
            successfulJobsHistoryLimit: 3,
            failedJobsHistoryLimit: 3,
            jobTemplate: {
                metadata: { labels },
                spec: {
                    backoffLimit: RETRIES,
                    activeDeadlineSeconds: DEADLINE_SECONDS,
                    template: backupPod(options, backup, scripts, initialClusterToken),
                },
            },
        },
    };
}

/** `reason` is recorded in the backup's manifest. */
export function backupPod(
    options: EtcdOptions,
    backup: Backup,
    scripts: Scripts,
    initialClusterToken: pulumi.Input<string>,
    reason?: string,
): k8s.types.input.core.v1.PodTemplateSpec {
    const env = [
        ...scriptEnvironment(options, initialClusterToken),
        POD_UID,
        ...jobEnvironment(),
        { name: "RESULTS_NAME", value: namesOf(options.name).backup },
        { name: "STACK", value: `${pulumi.getProject()}/${pulumi.getStack()}` },
        ...(reason === undefined ? [] : [{ name: "REASON", value: reason }]),
    ];
    const etcdStep = (name: string): Container => etcdContainer(options, `backup/${name}.sh`, name, env);
    const storeStep = (name: string, more: Variables = []): Container =>
        storeContainer(options, backup, `backup/${name}.sh`, name, [...env, ...more]);
    return storePod(options, backup, "backup", {
        serviceAccountName: backupAccount(options),
        initContainers: [withWorkSpace(options, backup, etcdStep("save")), storeStep("copy"), etcdStep("verify")],
        containers: [storeStep("publish", retention(backup))],
        volumes: podVolumes(options, scripts, rootLoginMounts(options)),
    });
}

function retention({ keep }: Backup): Variables {
    return Object.entries(keep).map(([period, count]) => ({
        name: `KEEP_${period.toUpperCase()}`,
        value: String(count),
    }));
}
