/** Registers the objects of `backup`; what each holds is in manifests/. */
import * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { account } from "../shared/service-account";
import { backupAccess, restoreAccess } from "../shared/rbac";
import { backupCronJob } from "./cron-job";
import { backupGate, beforeChangeJob } from "./gate";
import { backupMetrics } from "./metrics";
import { backupResults } from "./results";
import { WRITTEN_BY_PODS } from "../members/cluster-state";
import { backupMetricsPolicy } from "../members/network-policy";
import { restore } from "./restore";
import { scriptsFor } from "../shared/scripts";
import type { EtcdOptions } from "../config/options";
import { backupWanted } from "../config/settings/recovery";

/** Where they are kept, for people. In there each cluster has a folder of its own, named by its ID. */
export function backupLocation({ name, backup }: EtcdOptions): string | undefined {
    if (!backup) {
        return undefined;
    }
    const { volume, s3, azure } = backup;
    const folder = (...parts: (string | undefined)[]) => [...parts, name].filter((part) => part).join("/");
    const at = (endpoint?: string) => (endpoint ? ` at ${endpoint}` : "");
    if (s3) {
        return `s3://${folder(s3.bucket, s3.prefix)}${at(s3.endpoint)}`;
    }
    return azure
        ? `azure://${folder(azure.account, azure.container, azure.prefix)}${at(azure.endpoint)}`
        : `PersistentVolumeClaim ${volume}, folder ${name}`;
}

/**
 * `children`: the options of all of them, with what their pods mount in `dependsOn`. Gives what must be there before the StatefulSet is
 * changed.
 */
export function backups(
    name: string,
    options: EtcdOptions,
    initialClusterToken: pulumi.Output<string>,
    children: pulumi.CustomResourceOptions,
): pulumi.Resource[] {
    const { backup } = options;
    if (!backup) {
        return [];
    }
    const steps = scriptsFor("backup");
    const alone = { parent: children.parent };
    const needs = [
        ...account(`${name}-backup`, backupAccess(options), alone),
        new k8s.core.v1.ConfigMap(`${name}-backup`, backupResults(options), { ...alone, ...WRITTEN_BY_PODS }),
    ];
    const after = (...more: pulumi.Resource[]) => ({
        ...children,
        dependsOn: [children.dependsOn ?? [], needs, more].flat() as pulumi.Resource[],
    });
    new k8s.batch.v1.CronJob(`${name}-backup`, backupCronJob(options, backup, steps, initialClusterToken), after());
    new k8s.apps.v1.Deployment(
        `${name}-backup-metrics`,
        backupMetrics(options, backup, steps, initialClusterToken),
        after(),
    );
    if (options.monitoringNamespace !== undefined) {
        const policy = backupMetricsPolicy(options, options.monitoringNamespace);
        new k8s.networking.v1.NetworkPolicy(`${name}-backup-metrics`, policy, alone);
    }
    if (backup.beforeChange === "off") {
        return [];
    }
    const job = new k8s.batch.v1.Job(
        `${name}-before-change`,
        beforeChangeJob(options, backup, steps, initialClusterToken),
        after(),
    );
    const gate = new k8s.batch.v1.Job(
        `${name}-backup-gate`,
        backupGate(options, backup, steps, initialClusterToken),
        after(job),
    );
    return [gate];
}

/** The Job that brings a backup back, while `recoverSnapshot` asks for one. `recovery`: what members are asked for. */
export function broughtBack(
    name: string,
    options: EtcdOptions,
    initialClusterToken: pulumi.Output<string>,
    recovery: pulumi.Output<string> | undefined,
    children: pulumi.CustomResourceOptions,
): pulumi.Resource[] {
    const { backup, recoverFrom, recoverSnapshot } = options;
    const wanted = backupWanted(recoverSnapshot);
    if (!backup || recoverFrom === undefined || !recovery || wanted === undefined) {
        return [];
    }
    const access = account(`${name}-restore`, restoreAccess(options, recoverFrom), { parent: children.parent });
    const dependsOn = [children.dependsOn ?? [], access].flat() as pulumi.Resource[];
    const asked = { wanted, request: recovery };
    const job = restore(options, backup, scriptsFor("backup"), initialClusterToken, asked);
    return [new k8s.batch.v1.Job(`${name}-restore`, job, { ...children, dependsOn })];
}
