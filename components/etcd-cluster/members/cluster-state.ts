/**
 * The cluster-state ConfigMap, in which the pods record, outside all volumes, whether the cluster has ever bootstrapped. Pulumi creates it
 * empty and never updates it. Pulumi's own messages to the pods go into a separate ConfigMap (request.ts), because the Kubernetes provider
 * takes ownership of other writers' keys during an update, and deletes them or replaces the object during the next one.
 */
import type * as k8s from "@pulumi/kubernetes";

import type { EtcdOptions } from "../config/options";
import { namesOf } from "../names";
import { metadata } from "../shared/metadata";

export function marker(options: EtcdOptions): k8s.core.v1.ConfigMapArgs {
    return { metadata: metadata(options, namesOf(options.name).marker) };
}

export const WRITTEN_BY_PODS = { ignoreChanges: ["data", "metadata"], deleteBeforeReplace: false };
