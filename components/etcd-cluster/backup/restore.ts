/**
 * The restore Job, which exists while `recoverSnapshot` names a backup. It downloads the backup and copies it to the
 * target member's volume, where the member treats it like any snapshot file. The work is split so that no container has
 * both the store's credentials (`fetch`) and permission to exec into a member (`place`).
 */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { backupLabelsOf, namesOf } from "../names";
import type { EtcdOptions } from "../config/options";
import { withDefaultResources } from "../config/resources";
import type { Backup } from "../config/settings/backup-options";
import { AWAITED, ONE_TRY } from "../shared/awaited-job";
import { storeAccess } from "./store";
import { jobPod, scriptContainer } from "../shared/job-pod";
import { labelled, metadata } from "../shared/metadata";
import { jobEnvironment, POD_UID, scriptEnvironment, SMALL } from "../shared/pod";
import type { Scripts } from "../shared/scripts";
import { podVolumes, scriptMounts } from "../shared/volumes";

/** A backstop for the scripts' timeouts: 20 minutes to download, 20 to copy, and 10 for the member's pod to start. */
const DEADLINE_SECONDS = 3600;

const RESOURCES = { requests: { cpu: "50m", memory: "128Mi" }, limits: { memory: "1Gi" } };

const TOKEN_MOUNT = { name: "account", mountPath: "/var/run/secrets/kubernetes.io/serviceaccount", readOnly: true };

/** `backupName` selects the backup. `request` is the recovery request, "ORDINAL NONCE FILE". */
export function restoreJob(
    options: EtcdOptions,
    backup: Backup,
    scripts: Scripts,
    initialClusterToken: pulumi.Input<string>,
    { backupName, request }: { backupName: string; request: pulumi.Input<string> },
): k8s.batch.v1.JobArgs {
    const { restore: name } = namesOf(options.name);
    const store = storeAccess(backup);
    const mounts = [...scriptMounts, store.work];
    const env = [...scriptEnvironment(options, initialClusterToken), POD_UID];
    return {
        metadata: {
            ...metadata(options, name),
            labels: labelled(options, backupLabelsOf(options.name), "restore"),
            annotations: { ...AWAITED, "pulumi.com/timeoutSeconds": String(DEADLINE_SECONDS) },
        },
        spec: {
            ...ONE_TRY,
            activeDeadlineSeconds: DEADLINE_SECONDS,
            // The pod has the backup labels, so a policy that lets backups reach the store covers restores too.
            template: jobPod(options, "restore", backupLabelsOf(options.name), {
                serviceAccountName: name,
                // Only `place` gets a token.
                automountServiceAccountToken: false,
                containers: [
                    scriptContainer(options, "backup/fetch.sh", {
                        name: "fetch",
                        image: backup.image,
                        env: [...env, ...store.env, { name: "WANTED", value: backupName }],
                        resources: withDefaultResources(RESOURCES, options.helperResources),
                        volumeMounts: [...mounts, store.mount],
                    }),
                    scriptContainer(options, "backup/place.sh", {
                        name: "place",
                        image: options.toolboxImage,
                        env: [...env, ...jobEnvironment(), { name: "RECOVERY", value: request }],
                        resources: withDefaultResources(
                            { ...SMALL, limits: { memory: "256Mi" } },
                            options.helperResources,
                        ),
                        volumeMounts: [...mounts, TOKEN_MOUNT],
                    }),
                ],
                volumes: [...podVolumes(options, scripts, mounts), ...store.volumes, tokenVolume()],
            }),
        },
    };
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
