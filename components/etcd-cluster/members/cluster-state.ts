/**
 * The cluster-state ConfigMap, in which the pods record, outside all volumes, whether the cluster has ever bootstrapped. Pulumi creates it
 * empty and never updates it. Pulumi's own messages to the pods go into a separate ConfigMap (request.ts), because the Kubernetes provider
 * takes ownership of other writers' keys during an update, and deletes them or replaces the object during the next one.
 */
import * as k8s from "@pulumi/kubernetes";

import { format1ClusterStateOptions, type RecordedInputs } from "../compat/format-1";
import type { EtcdOptions } from "../config/options";
import { namesOf } from "../names";
import type { Context } from "../shared/context";
import { metadata, WRITTEN_BY_PODS } from "../shared/metadata";

export function clusterStateConfigMap(options: EtcdOptions): k8s.core.v1.ConfigMapArgs {
    return { metadata: metadata(options, namesOf(options.name).clusterState) };
}

export function registerClusterState(
    { name, options, parent }: Context,
    previousInputs: Promise<RecordedInputs | undefined>,
): Promise<k8s.core.v1.ConfigMap> {
    return previousInputs.then((previous) => {
        const opts = { parent, ...WRITTEN_BY_PODS, ...format1ClusterStateOptions(previous) };
        return new k8s.core.v1.ConfigMap(`${name}-formation`, clusterStateConfigMap(options), opts);
    });
}
