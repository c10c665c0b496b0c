/** Registers scheduled backups, the check of their store, the backup before a change, and the restore Job. */
import * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { backupMetricsLabelsOf, namesOf } from "../../names";
import { isSet, type Options } from "../../settings/options";
import type { Clients } from "../clients";
import { needsRestoreJob } from "../recovery/request";
import { allOf, type After, type Context, type Stage } from "../shared/context";
import { unforcedMetadata, WRITTEN_BY_PODS } from "../shared/metadata";
import { registerAccess } from "../shared/rbac";
import { registerScripts } from "../shared/scripts";
import { registerArchiver } from "./archiver";
import { bundle } from "./archiver-bundle";
import { backupCronJob } from "./cron-job";
import { backupGate, beforeChangeJob } from "./gate";
import { backupMetrics } from "./metrics";
import { identityPolicy, metricsPolicy } from "./policies";
import { backupAccess, restoreAccess } from "./rbac";
import { restoreJob } from "./restore";
import { backupListJob, backupVolumeJob, imageCheckJob, storeCheckJob } from "./store-jobs";
import { mayOwnVolume } from "./store-pod";
import { surveyJob } from "./survey";
import { registerRestoreTemplates } from "./templates";

/** The `backups` output, for people to read. Inside that location, each cluster has a directory named after its ID. */
export function backupLocation({ name, backup }: Options<"backup">): string | undefined {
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

/** `later` returns the rollout's stage, and may be called only once the component has been constructed. */
export function registerBackups(
    context: Context,
    token: pulumi.Output<string>,
    clients: Clients,
    after: After<"prepared">,
    later: () => After<"rolledOut">,
): After<"backupPrepared" | "storeChecked" | "backedUp" | "restorable"> {
    const { name, options, parent } = context;
    const backupPrepared = [registerScripts(context, bundle())];
    const identity = identityPolicy(options);
    if (identity) {
        backupPrepared.push(new k8s.networking.v1.NetworkPolicy(`${name}-backup-identity`, identity, { parent }));
    }
    if (!options.layout.backup) {
        const dependsOn = [...allOf({ ...after, backupPrepared }), ...clients.userList];
        const restorable = registerRestoreTemplates(context, token, clients.logins, dependsOn);
        if (options.layout.recoverStore) {
            restorable.push(registerJob(context, "backup-list", backupListJob(options, token), dependsOn));
        }
        return { backupPrepared, storeChecked: registerImageCheck(context, later), backedUp: [], restorable };
    }
    backupPrepared.push(
        ...registerAccess(`${name}-backup`, backupAccess(options), parent),
        new k8s.core.v1.ConfigMap(`${name}-backup`, backupResults(options), { parent, ...WRITTEN_BY_PODS }),
    );
    if (mayOwnVolume(options)) {
        backupPrepared.push(
            registerJob(context, "backup-volume", backupVolumeJob(options, token), allOf({ ...after, backupPrepared })),
        );
    }
    const dependsOn = allOf({ ...after, backupPrepared });
    const { storeChecked, restorable, moved } = registerStoreUsers(context, token, clients, dependsOn, later);
    new k8s.apps.v1.Deployment(`${name}-backup-metrics`, backupMetrics(options, token), { parent, dependsOn });
    if (isSet(options, "monitoringNamespace")) {
        const policy = metricsPolicy(options, namesOf(options.name).backupMetrics, backupMetricsLabelsOf(options.name));
        new k8s.networking.v1.NetworkPolicy(`${name}-backup-metrics`, policy, { parent });
    }
    if (options.layout.backup.beforeChange === "off") {
        return { backupPrepared, storeChecked, restorable, backedUp: moved };
    }
    const backup = registerJob(context, "before-change", beforeChangeJob(options, token), dependsOn);
    return {
        backupPrepared,
        storeChecked,
        restorable,
        backedUp: [registerJob(context, "backup-gate", backupGate(options, token), [...dependsOn, ...moved, backup])],
    };
}

/**
 * Registers the check of the store, the archiver, the survey, and the templates for listing and restoring. A cluster without a
 * quorum needs those, so they never wait for the rollout.
 *
 * The check normally follows the rollout, so that a store that is down cannot hold up the members. But an update that leaves a working
 * store checks the new one first. The members then wait for `moved`, because a failure of theirs would end the update before that.
 */
function registerStoreUsers(
    context: Context,
    token: pulumi.Output<string>,
    clients: Clients,
    prepared: Stage,
    later: () => After<"rolledOut">,
): After<"storeChecked" | "restorable"> & { moved: Stage } {
    const { name, options, parent } = context;
    const { check, isContinuous } = options.layout.backup!;
    const isMoving = check === "off" ? Promise.resolve(false) : context.leavesWorkingStore();
    // A stage has a fixed length, so its entries otherwise name a resource that everything waits for anyway.
    const ifMoving = (stage: pulumi.Resource[]): Stage =>
        stage.map((resource) => isMoving.then((moving) => (moving ? resource : (prepared[0] as pulumi.Resource))));
    const checkAfter = isMoving.then((moving) => [...prepared, ...(moving ? [] : allOf(later()))]);
    const storeChecked =
        check === "off"
            ? registerImageCheck(context, later)
            : [
                  new k8s.batch.v1.Job(`${name}-backup-check`, storeCheckJob(options, token), {
                      parent,
                      dependsOn: checkAfter,
                  }),
              ];
    const dependsOn = [...prepared, ...ifMoving(storeChecked)];
    const restorable = [
        registerJob(context, "backup-survey", surveyJob(options, token), dependsOn),
        registerJob(context, "backup-list", backupListJob(options, token), dependsOn),
        ...registerRestoreTemplates(context, token, clients.logins, [...dependsOn, ...clients.userList]),
    ];
    const archiver = isContinuous ? [registerArchiver(context, token, dependsOn)] : [];
    return { storeChecked, restorable, moved: ifMoving([...restorable, ...archiver]) };
}

/** For a stack whose store is not checked. It follows the rollout, so that a missing image holds up no repair. */
function registerImageCheck({ name, options, parent }: Context, later: () => After<"rolledOut">): pulumi.Resource[] {
    if (!isSet(options, "imageRegistry")) {
        return [];
    }
    const dependsOn = Promise.resolve().then(() => allOf(later()));
    return [new k8s.batch.v1.Job(`${name}-backup-check`, imageCheckJob(options), { parent, dependsOn })];
}

/** The CronJob keeps its old settings until the new etcd image and the new store have both worked. */
export function registerBackupSchedule(
    { name, options, parent }: Context,
    token: pulumi.Output<string>,
    after: After<"rolledOut" | "backupPrepared" | "storeChecked">,
): void {
    if (options.layout.backup) {
        new k8s.batch.v1.CronJob(`${name}-backup`, backupCronJob(options, token), { parent, dependsOn: allOf(after) });
    }
}

/** Registers the restore Job while `recoverSnapshot` is set. The rollout waits for it. */
export function registerRestore(
    context: Context,
    token: pulumi.Output<string>,
    request: pulumi.Output<string> | undefined,
    clients: Clients,
    after: After<"applied" | "backupPrepared">,
): Stage {
    const { name, options, parent } = context;
    if (!needsRestoreJob(options.recoverSnapshot)) {
        return [];
    }
    const own = registerAccess(`${name}-restore`, restoreAccess(options, options.recoverFrom!), parent);
    const job = restoreJob(options, token, request!, clients.logins);
    return [registerJob(context, "restore", job, [...allOf(after), ...clients.userList, ...own])];
}

const registerJob = (
    { name, parent }: Context,
    role: string,
    job: k8s.batch.v1.JobArgs,
    dependsOn: Stage,
): pulumi.Resource => new k8s.batch.v1.Job(`${name}-${role}`, job, { parent, dependsOn });

/**
 * The ConfigMap in which backup pods record their results (backup-restore/steps/results.ts). Like the cluster-state
 * ConfigMap, Pulumi creates it empty and never updates it.
 */
export function backupResults(options: Options): k8s.core.v1.ConfigMapArgs {
    return { metadata: unforcedMetadata(options, namesOf(options.name).backup) };
}
