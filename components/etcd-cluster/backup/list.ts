/**
 * The Job that lists the backups (scripts/backup/list.sh). It stays suspended, and the command runs a copy of it. A PodTemplate
 * would do too, but the role `admin` may not create one. It does not depend on the members, so it exists in a new stack whose
 * restore has failed.
 */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import type { EtcdOptions } from "../config/options";
import type { Backup } from "./fields";
import { namesOf } from "../names";
import { scriptEnvironment } from "../pods/pod";
import type { Scripts } from "../shared/scripts";
import { podVolumes, scriptMounts } from "../pods/volumes";
import { suspendedJob } from "./gate";
import { backupAccount, storeContainer, storePod } from "./store-pod";

export function backupListJob(
    options: EtcdOptions,
    backup: Backup,
    scripts: Scripts,
    initialClusterToken: pulumi.Input<string>,
): k8s.batch.v1.JobArgs {
    const env = scriptEnvironment(options, initialClusterToken);
    const template = storePod(options, backup, "backup", {
        serviceAccountName: backupAccount(options),
        automountServiceAccountToken: false,
        containers: [storeContainer(options, backup, "backup/list.sh", "list-backups", env)],
        volumes: podVolumes(options, scripts, scriptMounts),
    });
    return suspendedJob(options, namesOf(options.name).backupList, template);
}
