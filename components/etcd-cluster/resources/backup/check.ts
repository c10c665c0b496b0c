/**
 * The Job that tests the store (scripts/backup/check.sh). Its pod template holds the store's settings, so it runs again
 * whenever they change, and after a failure.
 */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { namesOf } from "../../names";
import type { Options } from "../../settings/options";
import { JOB_KEYS } from "../pods/job-pod";
import { awaitedJob } from "../pods/jobs";
import { jobEnvironment, POD_UID, scriptEnvironment } from "../pods/pod";
import { backupAccount, storeContainer, storePod, withBackup } from "./store-pod";

/** Ends the wait for a pod that cannot start because its image, volume or ServiceAccount is missing. */
const DEADLINE_SECONDS = 300;

export function storeCheckJob(options: Options, token: pulumi.Input<string>): k8s.batch.v1.JobArgs {
    const pod = withBackup(options, JOB_KEYS, (plain) => {
        // No script reads this. The cloud identity is not part of a pod, and a change to it must repeat the check.
        const identity = {
            name: "CHECKED_IDENTITY",
            value: JSON.stringify(plain.backup.serviceAccountAnnotations ?? {}),
        };
        const env = [...scriptEnvironment(plain, token), POD_UID, ...jobEnvironment(), identity];
        return storePod(plain, "backup", {
            serviceAccountName: backupAccount(plain),
            containers: [storeContainer(plain, "backup/check.sh", "check-store", env)],
        });
    });
    return awaitedJob(options, "backup", namesOf(options.name).backupCheck, pod, { deadlineSeconds: DEADLINE_SECONDS });
}
