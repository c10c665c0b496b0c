/** Registers scheduled backups, the backup before a change, and the restore Job. */
import * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import type { EtcdOptions } from "../config/options";
import { requestedBackup } from "../config/settings/recovery";
import type { Context } from "../shared/context";
import { WRITTEN_BY_PODS } from "../shared/metadata";
import { registerAccess } from "../shared/rbac";
import { registerScripts, scriptsFor } from "../shared/scripts";
import { backupCronJob } from "./cron-job";
import { backupGate, beforeChangeJob } from "./gate";
import { backupMetrics, backupMetricsPolicy } from "./metrics";
import { backupAccess, restoreAccess } from "./rbac";
import { restoreJob } from "./restore";
import { backupResults } from "./results";

/** The `backups` output, for people to read. Inside that location, each cluster has a directory named after its ID. */
export function backupLocation({ name, backup }: EtcdOptions): string | undefined {
    if (!backup) {
        return undefined;
    }
    const { volume, s3, azure } = backup;
    const directory = (...parts: (string | undefined)[]) => [...parts, name].filter((part) => part).join("/");
    const at = (endpoint?: string) => (endpoint ? ` at ${endpoint}` : "");
    if (s3) {
        return `s3://${directory(s3.bucket, s3.prefix)}${at(s3.endpoint)}`;
    }
    return azure
        ? `azure://${directory(azure.account, azure.container, azure.prefix)}${at(azure.endpoint)}`
        : `PersistentVolumeClaim ${volume}, folder ${name}`;
}

/** Each list is empty if its resource is not needed. */
export interface Backups {
    /** The scripts ConfigMap, which the restore Job mounts too. */
    scripts: pulumi.Resource[];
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
        return { scripts: [], gate: [] };
    }
    const scripts = [registerScripts(context, "backup")];
    const dependsOn = [
        ...prerequisites,
        ...scripts,
        ...registerAccess(`${name}-backup`, backupAccess(options), parent),
        new k8s.core.v1.ConfigMap(`${name}-backup`, backupResults(options), { parent, ...WRITTEN_BY_PODS }),
    ];
    const inputs = [options, backup, scriptsFor("backup"), initialClusterToken] as const;
    new k8s.batch.v1.CronJob(`${name}-backup`, backupCronJob(...inputs), { parent, dependsOn });
    new k8s.apps.v1.Deployment(`${name}-backup-metrics`, backupMetrics(...inputs), { parent, dependsOn });
    if (options.monitoringNamespace !== undefined) {
        const policy = backupMetricsPolicy(options, options.monitoringNamespace);
        new k8s.networking.v1.NetworkPolicy(`${name}-backup-metrics`, policy, { parent });
    }
    if (backup.beforeChange === "off") {
        return { scripts, gate: [] };
    }
    const job = new k8s.batch.v1.Job(`${name}-before-change`, beforeChangeJob(...inputs), { parent, dependsOn });
    const gate = new k8s.batch.v1.Job(`${name}-backup-gate`, backupGate(...inputs), {
        parent,
        dependsOn: [...dependsOn, job],
    });
    return { scripts, gate: [gate] };
}

/**
 * Registers the restore Job while `recoverSnapshot` names a backup. The rollout must wait for it, or it would fail
 * because there is nothing to recover from yet.
 */
export function registerRestore(
    { name, options, parent }: Context,
    initialClusterToken: pulumi.Output<string>,
    request: pulumi.Output<string> | undefined,
    dependsOn: pulumi.Resource[],
): pulumi.Resource[] {
    const { backup, recoverFrom, recoverSnapshot } = options;
    const backupName = requestedBackup(recoverSnapshot);
    if (!backup || recoverFrom === undefined || !request || backupName === undefined) {
        return [];
    }
    const access = registerAccess(`${name}-restore`, restoreAccess(options, recoverFrom), parent);
    const job = restoreJob(options, backup, scriptsFor("backup"), initialClusterToken, { backupName, request });
    return [new k8s.batch.v1.Job(`${name}-restore`, job, { parent, dependsOn: [...dependsOn, ...access] })];
}
