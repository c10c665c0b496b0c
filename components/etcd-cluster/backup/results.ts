/**
 * The ConfigMap in which the pods of backups note what came of them; scripts/backup/lib/results.sh tells what is in it. Like the marker it is
 * made empty by Pulumi, which never touches it again.
 */
import type * as k8s from "@pulumi/kubernetes";

import { namesOf } from "../names";
import type { EtcdOptions } from "../config/options";
import { metadata } from "../shared/metadata";

export function backupResults(options: EtcdOptions): k8s.core.v1.ConfigMapArgs {
    return { metadata: metadata(options, namesOf(options.name).backup) };
}
