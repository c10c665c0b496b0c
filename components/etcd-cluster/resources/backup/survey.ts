/** The Job that searches the store before a new stack's first start. It stays suspended until scripts/rollout/survey.sh resumes it. */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { namesOf } from "../../names";
import type { Options } from "../../settings/options";
import { JOB_KEYS } from "../pods/job-pod";
import { resumableJob } from "../pods/jobs";
import { jobEnvironment, scriptEnvironment } from "../pods/pod";
import { programVolume } from "./archiver-bundle";
import { storeProgram, storeTools } from "./archiver-containers";
import { backupAccount, storePod, withBackup } from "./store-pod";

export function surveyJob(options: Options, token: pulumi.Input<string>): k8s.batch.v1.JobArgs {
    const pod = withBackup(options, JOB_KEYS, (plain) => {
        const env = [...scriptEnvironment(plain, token), ...jobEnvironment()];
        return storePod(plain, "backup", {
            serviceAccountName: backupAccount(plain),
            initContainers: [storeTools(plain)],
            containers: [storeProgram(plain, "courier", ["survey"], env)],
            volumes: [programVolume(plain)],
        });
    });
    return resumableJob(options, "backup", namesOf(options.name).backupSurvey, pod);
}
