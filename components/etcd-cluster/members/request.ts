/**
 * The request ConfigMap, which Pulumi writes and the pods only read. It holds the bootstrap size and permit, the
 * etcd minor version, and any request to recover or to accept rolled-back volumes. The pods treat a missing or forbidden
 * ConfigMap as no request. The values are annotations, because the provider replaces a ConfigMap whose data changes.
 */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";
import * as random from "@pulumi/random";

import type { EtcdOptions } from "../config/options";
import { resolved } from "../config/outputs";
import { requestedBackup } from "../recovery/settings";
import { namesOf } from "../names";
import type { Context } from "../shared/context";
import { metadata } from "../shared/metadata";
import type { Permit } from "./bootstrap-permit";

/** The scripts in scripts/lib/ read these annotations by name. */
export const RECOVER_FROM = "etcd-cluster/recover-from";
export const ACCEPT_VOLUMES = "etcd-cluster/accept-volumes";
const BOOTSTRAP_SIZE = "etcd-cluster/size-at-formation";
const BOOTSTRAP_PERMIT = "etcd-cluster/bootstrap-in";
export const ETCD_MINOR = "etcd-cluster/etcd-minor";

export function requestConfigMap(
    options: EtcdOptions,
    request?: pulumi.Output<string>,
    permit?: Permit,
): k8s.core.v1.ConfigMapArgs {
    return {
        metadata: {
            ...metadata(options, namesOf(options.name).recoveryRequest),
            annotations: {
                [BOOTSTRAP_SIZE]: resolved(options, ({ initialClusterSize }) => String(initialClusterSize)),
                ...(permit && {
                    [BOOTSTRAP_PERMIT]: permit.permitted as pulumi.Output<string>,
                    // No pod reads this one. A change reruns the rollout, which reports a bootstrap that is not permitted.
                    "etcd-cluster/cluster-state": permit.current as pulumi.Output<string>,
                }),
                // Members that run a newer minor version downgrade their data to this one.
                [ETCD_MINOR]: resolved(options, ({ version }) => version.split(".").slice(0, 2).join(".")),
                // No pod reads this one; see storageCheckJob.
                ...(options.confirmStorageMigration && {
                    "etcd-cluster/storage-migration": options.confirmStorageMigration,
                }),
                ...(request && { [RECOVER_FROM]: request }),
                ...(options.acceptVolumes !== undefined && { [ACCEPT_VOLUMES]: options.acceptVolumes }),
            },
        },
    };
}

/**
 * The recovery request, "ORDINAL NONCE" or "ORDINAL NONCE FILE", while `recoverFrom` is set. The nonce lasts as long as
 * the setting: repeating `pulumi up` requests nothing new, but unsetting it and setting it again does. For a backup,
 * FILE is the unique name under which the restore Job (backup/restore.ts) copies the snapshot to the volume.
 */
export function registerRecoveryRequest({ name, options, parent }: Context): pulumi.Output<string> | undefined {
    const { recoverFrom, recoverSnapshot } = options;
    if (recoverFrom === undefined) {
        return undefined;
    }
    const keepers = { recoverFrom: String(recoverFrom), ...(recoverSnapshot && { recoverSnapshot }) };
    const { result } = new random.RandomString(`${name}-recovery`, { length: 8, special: false, keepers }, { parent });
    return result.apply((nonce) => {
        const file = requestedBackup(recoverSnapshot) === undefined ? recoverSnapshot : `backup-${nonce}.db`;
        return [recoverFrom, nonce, file].filter((part) => part !== undefined).join(" ");
    });
}
