/**
 * The Job that lists the backups (scripts/backup/list.sh). It stays suspended, and `etcd-cluster` runs a copy of it. A
 * PodTemplate would do too, but the role `admin` may not create one. It does not depend on the members, so it exists in a
 * new stack whose restore has failed.
 */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { namesOf } from "../../names";
import type { Options } from "../../settings/options";
import { JOB_KEYS } from "../pods/job-pod";
import { backgroundJob } from "../pods/jobs";
import { scriptEnvironment } from "../pods/pod";
import { backupAccount, storeContainer, storePod, withBackup } from "./store-pod";

export function backupListJob(options: Options, token: pulumi.Input<string>): k8s.batch.v1.JobArgs {
    const pod = withBackup(options, JOB_KEYS, (plain) =>
        storePod(plain, "backup", {
            serviceAccountName: backupAccount(plain),
            automountServiceAccountToken: false,
            containers: [storeContainer(plain, "backup/list.sh", "list-backups", scriptEnvironment(plain, token))],
        }),
    );
    return backgroundJob(options, "backup", namesOf(options.name).backupList, pod, "suspended");
}
