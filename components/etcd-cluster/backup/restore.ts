/**
 * The restore Job, which exists while `recoverSnapshot` names a backup. It downloads the backup, tests it, and copies it to
 * the target member's volume, where the member treats it like any snapshot file. The work is split between the store's
 * credentials (`fetch`), the root password (`prepare-backup`) and the permission to exec into a member (`place`).
 */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { backupLabelsOf, namesOf } from "../names";
import type { EtcdOptions } from "../config/options";
import { withDefaultResources } from "../pods/resources";
import type { Backup } from "./fields";
import { AWAITED, ONE_TRY } from "../pods/jobs";
import { backupPod } from "./cron-job";
import { suspendedJob } from "./gate";
import { etcdContainer, restoreAccount, storeContainer, storePod, withWorkSpace, WORK } from "./store-pod";
import { scriptContainer } from "../pods/job-pod";
import { labelled, metadata } from "../shared/metadata";
import { jobEnvironment, POD_UID, scriptEnvironment, SMALL } from "../pods/pod";
import type { Scripts } from "../shared/scripts";
import { podVolumes, rootLoginMounts, scriptMounts } from "../pods/volumes";

/** A backstop for the scripts' timeouts: 20 minutes to download, 20 to copy, and 10 for the member's pod to start. */
const DEADLINE_SECONDS = 3600;

const TOKEN_MOUNT = { name: "account", mountPath: "/var/run/secrets/kubernetes.io/serviceaccount", readOnly: true };

/** `backupName` selects the backup. `request` is the recovery request, "ORDINAL NONCE FILE". */
export function restoreJob(
    options: EtcdOptions,
    backup: Backup,
    scripts: Scripts,
    initialClusterToken: pulumi.Input<string>,
    { backupName, request }: { backupName: string; request: pulumi.Input<string> },
): k8s.batch.v1.JobArgs {
    const names = namesOf(options.name);
    const env = [...scriptEnvironment(options, initialClusterToken), POD_UID];
    const fetch = storeContainer(options, backup, "backup/fetch.sh", "fetch", [
        ...env,
        { name: "WANTED", value: backupName },
        { name: "WANTED_VERSION", value: options.version },
    ]);
    const { confirmRollback } = options;
    const rollback = [
        { name: "CONFIRMATION", value: confirmRollback },
        { name: "SAFETY_JOB", value: names.safetyBackup },
        { name: "SAFETY_RESULTS", value: names.backup },
    ];
    const place = scriptContainer(options, "backup/place.sh", {
        name: "place",
        image: options.toolboxImage,
        env: [...env, ...jobEnvironment(), { name: "RECOVERY", value: request }, ...(confirmRollback ? rollback : [])],
        resources: withDefaultResources({ ...SMALL, limits: { memory: "256Mi" } }, options.helperResources),
        volumeMounts: [...scriptMounts, WORK, TOKEN_MOUNT],
    });
    const deadline = DEADLINE_SECONDS * (confirmRollback ? 2 : 1);
    return {
        metadata: {
            ...metadata(options, names.restore),
            labels: labelled(options, backupLabelsOf(options.name), "restore"),
            annotations: { ...AWAITED, "pulumi.com/timeoutSeconds": String(deadline) },
        },
        spec: {
            ...ONE_TRY,
            activeDeadlineSeconds: deadline,
            template: storePod(options, backup, "restore", {
                serviceAccountName: restoreAccount(options),
                // Only `place` gets a token.
                automountServiceAccountToken: false,
                containers: [
                    withWorkSpace(options, backup, fetch),
                    etcdContainer(options, "backup/prepare.sh", "prepare-backup", env),
                    place,
                ],
                volumes: [...podVolumes(options, scripts, rootLoginMounts(options)), tokenVolume()],
            }),
        },
    };
}

/** The backup of the data that a rollback replaces. It deletes nothing, because retention might delete the rollback's target. */
export function safetyBackupJob(
    options: EtcdOptions,
    backup: Backup,
    scripts: Scripts,
    initialClusterToken: pulumi.Input<string>,
): k8s.batch.v1.JobArgs {
    const names = namesOf(options.name);
    // The reason is part of the pod template, so each confirmation gets a new Job.
    const reason = `before a rollback to ${options.confirmRollback}`;
    const template = backupPod(options, { ...backup, retention: "bucket" }, scripts, initialClusterToken, reason);
    if (backup.volume === undefined) {
        return suspendedJob(options, names.safetyBackup, template);
    }
    // The restore pod has mounted the volume, which may attach to only one node.
    const spec = template.spec as k8s.types.input.core.v1.PodSpec;
    const restorePod = {
        labelSelector: { matchLabels: { "job-name": names.restore } },
        topologyKey: "kubernetes.io/hostname",
    };
    const affinity = {
        ...spec.affinity,
        podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [restorePod] },
    };
    return suspendedJob(options, names.safetyBackup, { ...template, spec: { ...spec, affinity } });
}

/** The ServiceAccount volume that Kubernetes would otherwise mount into every container. */
function tokenVolume(): k8s.types.input.core.v1.Volume {
    const namespace = { path: "namespace", fieldRef: { apiVersion: "v1", fieldPath: "metadata.namespace" } };
    return {
        name: TOKEN_MOUNT.name,
        projected: {
            sources: [
                { serviceAccountToken: { path: "token", expirationSeconds: 3607 } },
                { configMap: { name: "kube-root-ca.crt", items: [{ key: "ca.crt", path: "ca.crt" }] } },
                { downwardAPI: { items: [namespace] } },
            ],
        },
    };
}
