/**
 * The ConfigMap in which backup pods record their results (scripts/backup/lib/results.sh). Like the cluster-state
 * ConfigMap, Pulumi creates it empty and never updates it.
 */
import type * as k8s from "@pulumi/kubernetes";

import { namesOf } from "../../names";
import type { Options } from "../../settings/options";
import { unforcedMetadata } from "../shared/metadata";

export function backupResults(options: Options): k8s.core.v1.ConfigMapArgs {
    return { metadata: unforcedMetadata(options, namesOf(options.name).backup) };
}
