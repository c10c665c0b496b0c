/**
 * The only Job that mounts `backup.volume` with `fsGroup`, which makes the kubelet hand the whole volume to the pods'
 * group. Other pods resume it for an empty volume that they cannot write to (scripts/backup/lib/ownership.sh).
 */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import type { EtcdOptions } from "../config/options";
import { withDefaultResources } from "../pods/resources";
import type { Backup } from "./fields";
import { backupLabelsOf, namesOf } from "../names";
import { jobPod, scriptContainer } from "../pods/job-pod";
import { jobEnvironment, scriptEnvironment, SMALL } from "../pods/pod";
import type { Scripts } from "../shared/scripts";
import { podVolumes, scriptMounts } from "../pods/volumes";
import { suspendedJob } from "./gate";
import { backupAccount, backupVolume } from "./store-pod";

export function backupVolumeJob(
    options: EtcdOptions,
    backup: Backup,
    scripts: Scripts,
    initialClusterToken: pulumi.Input<string>,
): k8s.batch.v1.JobArgs {
    const { mount, volume } = backupVolume(backup.volume!);
    const container = scriptContainer(options, "backup/own-volume.sh", {
        name: "own-volume",
        image: options.toolboxImage,
        env: [
            ...scriptEnvironment(options, initialClusterToken),
            ...jobEnvironment(),
            { name: "DESTINATION", value: mount.mountPath },
        ],
        resources: withDefaultResources(SMALL, options.helperResources),
        volumeMounts: [...scriptMounts, mount],
    });
    const template = jobPod(options, "backup", backupLabelsOf(options.name), {
        serviceAccountName: backupAccount(options),
        containers: [container],
        volumes: [...podVolumes(options, scripts, scriptMounts), volume],
    });
    return suspendedJob(options, namesOf(options.name).backupVolume, template);
}
