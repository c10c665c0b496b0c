/**
 * The template of the pod that lists the backups (scripts/backup/list.sh). It does not depend on the members, so it exists
 * in a new stack whose restore has failed.
 */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import type { EtcdOptions } from "../config/options";
import type { Backup } from "../config/settings/backup-options";
import { backupLabelsOf, namesOf } from "../names";
import { labelled, metadata } from "../shared/metadata";
import { scriptEnvironment } from "../shared/pod";
import type { Scripts } from "../shared/scripts";
import { podVolumes, scriptMounts } from "../shared/volumes";
import { backupAccount, storeContainer, storePod } from "./store-pod";

export function backupListTemplate(
    options: EtcdOptions,
    backup: Backup,
    scripts: Scripts,
    initialClusterToken: pulumi.Input<string>,
): k8s.core.v1.PodTemplateArgs {
    const env = scriptEnvironment(options, initialClusterToken);
    return {
        metadata: {
            ...metadata(options, namesOf(options.name).backupList),
            labels: labelled(options, backupLabelsOf(options.name), "backup"),
        },
        template: storePod(options, backup, "backup", {
            serviceAccountName: backupAccount(options),
            automountServiceAccountToken: false,
            containers: [storeContainer(options, backup, "backup/list.sh", "list-backups", env)],
            volumes: podVolumes(options, scripts, scriptMounts),
        }),
    };
}
