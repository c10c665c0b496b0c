/**
 * The ConfigMap in which backup pods record their results (scripts/backup/lib/results.sh). Like the cluster-state
 * ConfigMap, Pulumi creates it empty and never updates it.
 */
import type * as k8s from "@pulumi/kubernetes";

import { namesOf } from "../names";
import type { EtcdOptions } from "../config/options";
import { metadata } from "../shared/metadata";

export function backupResults(options: EtcdOptions): k8s.core.v1.ConfigMapArgs {
    return { metadata: metadata(options, namesOf(options.name).backup) };
}
