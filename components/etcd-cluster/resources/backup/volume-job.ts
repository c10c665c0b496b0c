/**
 * The only Job that mounts `backup.volume` with `fsGroup`, which makes the kubelet hand the whole volume to the pods'
 * group. Other pods resume it for an empty volume that they cannot write to (scripts/backup/lib/ownership.sh).
 */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { namesOf } from "../../names";
import type { Options } from "../../settings/options";
import { JOB_KEYS, jobPod, scriptContainer } from "../pods/job-pod";
import { backgroundJob } from "../pods/jobs";
import { jobEnvironment, scriptEnvironment } from "../pods/pod";
import { scriptMounts } from "../pods/volumes";
import { backupAccount, backupVolume, withBackup } from "./store-pod";

export function backupVolumeJob(options: Options, token: pulumi.Input<string>): k8s.batch.v1.JobArgs {
    const pod = withBackup(options, JOB_KEYS, (plain) => {
        const { mount, volume } = backupVolume(plain.backup.volume!);
        const container = scriptContainer(plain, "backup/own-volume.sh", {
            name: "own-volume",
            env: [
                ...scriptEnvironment(plain, token),
                ...jobEnvironment(),
                { name: "DESTINATION", value: mount.mountPath },
            ],
            volumeMounts: [...scriptMounts, mount],
        });
        return jobPod(plain, "backup", {
            serviceAccountName: backupAccount(plain),
            containers: [container],
            volumes: [volume],
        });
    });
    return backgroundJob(options, "backup", namesOf(options.name).backupVolume, pod, "suspended");
}
