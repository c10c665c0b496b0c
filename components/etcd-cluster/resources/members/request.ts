/**
 * Pulumi's request ConfigMap. The pods treat a missing one as no request. The values are annotations, because the provider replaces
 * a ConfigMap whose data changes.
 */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import type { PulumiRequest } from "../../contract/requests";
import { BOOTSTRAP_PERMIT, namesOf, RECORDED_STATE, RECOVER_FROM } from "../../names";
import { input, resolved, type Options } from "../../settings/options";
import { annotationsOf, FORCED, metadata } from "../shared/metadata";
import type { Permit } from "./bootstrap-permit";

export const ACCEPT_VOLUMES = "etcd-cluster/accept-volumes";
export const KEPT_VOLUMES = "etcd-cluster/kept-volumes";
const BOOTSTRAP_SIZE = "etcd-cluster/size-at-formation";
export const ETCD_MINOR = "etcd-cluster/etcd-minor";

export function requestConfigMap(
    options: Options,
    request?: pulumi.Output<string>,
    permit?: Permit,
): k8s.core.v1.ConfigMapArgs {
    const acceptVolumes = input(options, "acceptVolumes");
    const keptVolumes = input(options, "confirmKeptVolumes");
    const annotations: { [Key in keyof PulumiRequest]: pulumi.Input<string> } = {
        [BOOTSTRAP_SIZE]: resolved(options, ["initialClusterSize"], ({ initialClusterSize }) =>
            String(initialClusterSize),
        ),
        ...(permit && {
            [BOOTSTRAP_PERMIT]: permit.permitted as pulumi.Output<string>,
            [RECORDED_STATE]: permit.current as pulumi.Output<string>,
        }),
        [ETCD_MINOR]: resolved(options, ["version"], ({ version }) => version.split(".").slice(0, 2).join(".")),
        ...(options.confirmStorageMigration && { "etcd-cluster/storage-migration": options.confirmStorageMigration }),
        ...(request && { [RECOVER_FROM]: request }),
        ...(permit?.restoreIn && { "etcd-cluster/restore-in": permit.restoreIn as pulumi.Output<string> }),
        ...(acceptVolumes !== undefined && { [ACCEPT_VOLUMES]: acceptVolumes }),
        ...(keptVolumes !== undefined && { [KEPT_VOLUMES]: keptVolumes }),
    };
    return {
        metadata: {
            ...metadata(options, namesOf(options.name).recoveryRequest),
            annotations: annotationsOf(options, { ...FORCED, ...annotations }),
        },
    };
}
