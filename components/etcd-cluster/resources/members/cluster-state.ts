/**
 * The cluster-state ConfigMap, in which the pods record, outside all volumes, whether the cluster has ever bootstrapped. Pulumi creates it
 * empty and never updates it. Pulumi's own messages to the pods go into a separate ConfigMap (request.ts), because the Kubernetes provider
 * takes ownership of other writers' keys during an update, and deletes them or replaces the object during the next one.
 */
import * as k8s from "@pulumi/kubernetes";

import { namesOf } from "../../names";
import type { Options } from "../../settings/options";
import { PERMANENT, type Context } from "../shared/context";
import { format1ClusterStateOptions } from "../shared/format-1";
import { unforcedMetadata, WRITTEN_BY_PODS } from "../shared/metadata";

export function clusterStateConfigMap(options: Options): k8s.core.v1.ConfigMapArgs {
    return { metadata: unforcedMetadata(options, namesOf(options.name).clusterState) };
}

export async function registerClusterState({
    name,
    options,
    parent,
    history,
}: Context): Promise<k8s.core.v1.ConfigMap> {
    const opts = {
        parent,
        ...PERMANENT,
        ...WRITTEN_BY_PODS,
        ...format1ClusterStateOptions((await history).previousInputs),
    };
    return new k8s.core.v1.ConfigMap(namesOf(name).clusterState, clusterStateConfigMap(options), opts);
}
