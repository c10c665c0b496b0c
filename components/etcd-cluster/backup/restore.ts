/**
 * The Job that brings a backup back, while `recoverSnapshot` asks for one: it reads the backup from the store, and puts it onto the volume of
 * the member that is to go on from it, which takes it up like any snapshot that a person puts there. Two containers, because nobody shall
 * have both the keys of the store and the right to run something in a member: `fetch` has the ones, `place` the other.
 */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { backupLabelsOf, namesOf } from "../names";
import type { EtcdOptions } from "../config/options";
import { completed } from "../config/resources";
import type { Backup } from "../config/settings/backup-options";
import { AWAITED, ONE_TRY } from "../shared/awaited-job";
import { storeAccess } from "./store";
import { jobPod, scriptContainer } from "../shared/job-pod";
import { labelled, metadata } from "../shared/metadata";
import { jobEnvironment, POD_UID, scriptEnvironment, SMALL } from "../shared/pod";
import type { Scripts } from "../shared/scripts";
import { podVolumes, scriptMounts } from "../shared/volumes";

/** A net below the patience of its scripts: 20 minutes for the store, as long for the way to the member, and ten for it to be there. */
const DEADLINE_SECONDS = 3600;

const RESOURCES = { requests: { cpu: "50m", memory: "128Mi" }, limits: { memory: "1Gi" } };

const ACCOUNT = { name: "account", mountPath: "/var/run/secrets/kubernetes.io/serviceaccount", readOnly: true };

/** `wanted`: which backup, as backupWanted has it. `request`: what the members are asked for, "ORDINAL NONCE FILE". */
export function restore(
    options: EtcdOptions,
    backup: Backup,
    scripts: Scripts,
    initialClusterToken: pulumi.Input<string>,
    { wanted, request }: { wanted: string; request: pulumi.Input<string> },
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
            // Whoever lets backups through to the store lets this through as well.
            template: jobPod(options, "restore", backupLabelsOf(options.name), {
                serviceAccountName: name,
                // Only `place` gets one.
                automountServiceAccountToken: false,
                containers: [
                    scriptContainer(options, "backup/fetch.sh", {
                        name: "fetch",
                        image: backup.image,
                        env: [...env, ...store.env, { name: "WANTED", value: wanted }],
                        resources: completed(RESOURCES, options.helperResources),
                        volumeMounts: [...mounts, store.mount],
                    }),
                    scriptContainer(options, "backup/place.sh", {
                        name: "place",
                        image: options.toolboxImage,
                        env: [...env, ...jobEnvironment(), { name: "RECOVERY", value: request }],
                        resources: completed({ ...SMALL, limits: { memory: "256Mi" } }, options.helperResources),
                        volumeMounts: [...mounts, ACCOUNT],
                    }),
                ],
                volumes: [...podVolumes(options, scripts, mounts), ...store.volumes, accountVolume()],
            }),
        },
    };
}

/** What Kubernetes itself would mount into every container of the pod. */
function accountVolume(): k8s.types.input.core.v1.Volume {
    const namespace = { path: "namespace", fieldRef: { apiVersion: "v1", fieldPath: "metadata.namespace" } };
    return {
        name: ACCOUNT.name,
        projected: {
            sources: [
                { serviceAccountToken: { path: "token", expirationSeconds: 3607 } },
                { configMap: { name: "kube-root-ca.crt", items: [{ key: "ca.crt", path: "ca.crt" }] } },
                { downwardAPI: { items: [namespace] } },
            ],
        },
    };
}
