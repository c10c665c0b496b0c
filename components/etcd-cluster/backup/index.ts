/** Registers scheduled backups, the check of their store, the backup before a change, and the restore Job. */
import * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import type { EtcdOptions } from "../config/options";
import type { Backup } from "./fields";
import { requestedBackup } from "../recovery/settings";
import { namesOf, type Names } from "../names";
import type { Context } from "../shared/context";
import { WRITTEN_BY_PODS } from "../shared/metadata";
import { registerAccess } from "../shared/rbac";
import { registerScripts, scriptsFor, type Scripts } from "../shared/scripts";
import { workload } from "../shared/workload";
import { storeCheckJob } from "./check";
import { backupCronJob } from "./cron-job";
import { backupGate, beforeChangeJob } from "./gate";
import { identityPolicy } from "./identity-policy";
import { backupListJob } from "./list";
import { backupMetrics, backupMetricsPolicy } from "./metrics";
import { backupAccess, restoreAccess } from "./rbac";
import { restoreJob, safetyBackupJob } from "./restore";
import { backupResults } from "./results";
import { mayOwnVolume } from "./store-pod";
import { backupVolumeJob } from "./volume-job";

/** The `backups` output, for people to read. Inside that location, each cluster has a directory named after its ID. */
export function backupLocation({ name, backup }: EtcdOptions): string | undefined {
    if (!backup) {
        return undefined;
    }
    const { volume, s3, azure, gcs } = backup;
    const directory = (...parts: (string | undefined)[]) => [...parts, name].filter((part) => part).join("/");
    const at = (endpoint?: string) => (endpoint ? ` at ${endpoint}` : "");
    if (s3) {
        return `s3://${directory(s3.bucket, s3.prefix)}${at(s3.endpoint)}`;
    }
    if (gcs) {
        return `gs://${directory(gcs.bucket, gcs.prefix)}${at(gcs.endpoint)}`;
    }
    return azure
        ? `azure://${directory(azure.account, azure.container, azure.prefix)}${at(azure.endpoint)}`
        : `PersistentVolumeClaim ${volume}, folder ${name}`;
}

type BuildWorkload<T> = (options: EtcdOptions, backup: Backup, scripts: Scripts, token: pulumi.Input<string>) => T;

/** Returns a function that builds the manifest of a backup workload. They all have the same inputs. */
const workloadsOf =
    (options: EtcdOptions, token: pulumi.Output<string>) =>
    <T extends object>(name: keyof Names, build: BuildWorkload<T>): T =>
        workload(options, namesOf(options.name)[name], (plain) =>
            build(plain, plain.backup!, scriptsFor("backup"), token),
        );

/** Each list is empty if its resource is not needed. */
export interface Backups {
    /** What every backup pod needs: the scripts, the permissions and the results ConfigMap. */
    prerequisites: pulumi.Resource[];
    /** The Job that must finish before the StatefulSet changes. */
    gate: pulumi.Resource[];
}

/** `prerequisites` include the Secrets that the pods mount. */
export function registerBackups(
    context: Context,
    initialClusterToken: pulumi.Output<string>,
    prerequisites: pulumi.Input<pulumi.Resource>[],
): Backups {
    const { name, options, parent } = context;
    const { backup } = options;
    if (!backup) {
        return { prerequisites: [], gate: [] };
    }
    const own = [
        registerScripts(context, "backup"),
        ...registerAccess(`${name}-backup`, backupAccess(options), parent),
        new k8s.core.v1.ConfigMap(`${name}-backup`, backupResults(options), { parent, ...WRITTEN_BY_PODS }),
    ];
    const identity = identityPolicy(options, backup);
    if (identity) {
        own.push(new k8s.networking.v1.NetworkPolicy(`${name}-backup-identity`, identity, { parent }));
    }
    const manifest = workloadsOf(options, initialClusterToken);
    if (mayOwnVolume(options)) {
        own.push(
            new k8s.batch.v1.Job(`${name}-backup-volume`, manifest("backupVolume", backupVolumeJob), {
                parent,
                dependsOn: [...own],
            }),
        );
    }
    const dependsOn = [...prerequisites, ...own];
    new k8s.batch.v1.Job(`${name}-backup-list`, manifest("backupList", backupListJob), { parent, dependsOn });
    new k8s.apps.v1.Deployment(`${name}-backup-metrics`, manifest("backupMetrics", backupMetrics), {
        parent,
        dependsOn,
    });
    if (options.monitoringNamespace !== undefined) {
        const policy = backupMetricsPolicy(options, options.monitoringNamespace);
        new k8s.networking.v1.NetworkPolicy(`${name}-backup-metrics`, policy, { parent });
    }
    if (backup.beforeChange === "off") {
        return { prerequisites: own, gate: [] };
    }
    const job = new k8s.batch.v1.Job(`${name}-before-change`, manifest("beforeChange", beforeChangeJob), {
        parent,
        dependsOn,
    });
    const gate = new k8s.batch.v1.Job(`${name}-backup-gate`, manifest("backupGate", backupGate), {
        parent,
        dependsOn: [...dependsOn, job],
    });
    return { prerequisites: own, gate: [gate] };
}

/**
 * Registers the check of the store and then the CronJob. `dependsOn` includes the rollout, so a store that is down cannot
 * hold up the members. The CronJob keeps its old settings until the new etcd image and the new store have both worked.
 */
export function registerBackupSchedule(
    { name, options, parent }: Context,
    initialClusterToken: pulumi.Output<string>,
    dependsOn: pulumi.Resource[],
): void {
    const { backup } = options;
    if (!backup) {
        return;
    }
    const manifest = workloadsOf(options, initialClusterToken);
    const check =
        backup.check === "off"
            ? []
            : [
                  new k8s.batch.v1.Job(`${name}-backup-check`, manifest("backupCheck", storeCheckJob), {
                      parent,
                      dependsOn,
                  }),
              ];
    new k8s.batch.v1.CronJob(`${name}-backup`, manifest("backup", backupCronJob), {
        parent,
        dependsOn: [...dependsOn, ...check],
    });
}

/**
 * Registers the restore Job while `recoverSnapshot` names a backup. The rollout must wait for it, or it would fail
 * because there is nothing to recover from yet.
 */
export function registerRestore(
    { name, options, parent }: Context,
    initialClusterToken: pulumi.Output<string>,
    request: pulumi.Output<string> | undefined,
    dependsOn: pulumi.Input<pulumi.Resource>[],
): pulumi.Resource[] {
    const { backup, recoverFrom, recoverSnapshot } = options;
    const backupName = requestedBackup(recoverSnapshot);
    if (!backup || recoverFrom === undefined || !request || backupName === undefined) {
        return [];
    }
    const access = registerAccess(`${name}-restore`, restoreAccess(options, recoverFrom), parent);
    const manifest = workloadsOf(options, initialClusterToken);
    const safetyBackup =
        options.confirmRollback === undefined
            ? []
            : [
                  new k8s.batch.v1.Job(`${name}-safety-backup`, manifest("safetyBackup", safetyBackupJob), {
                      parent,
                      dependsOn,
                  }),
              ];
    return [
        new k8s.batch.v1.Job(
            `${name}-restore`,
            manifest("restore", (...inputs) => restoreJob(...inputs, { backupName, request })),
            {
                parent,
                dependsOn: [...dependsOn, ...access, ...safetyBackup],
            },
        ),
    ];
}
