/** The pod template that all Jobs share. A Job runs a script once, with only the permissions that the script needs. */
import type * as k8s from "@pulumi/kubernetes";

import { archiverLabelsOf, backupLabelsOf, defragmentationLabelsOf, rolloutLabelsOf } from "../../names";
import { withDefaultResources } from "../../settings/formats/resources";
import type { Options } from "../../settings/options";
import { jobScripts } from "../shared/scripts";
import { initContainers, podSecurity, RESTRICTED, SCRIPT_KEYS, scriptCommand, SMALL } from "./pod";
import { JOB_POD_KEYS, jobTemplate, type JobPodOptions } from "./templates";
import { podVolumes, scriptMounts } from "./volumes";

type Container = k8s.types.input.core.v1.Container;
type Volume = k8s.types.input.core.v1.Volume;

/** The kinds of Job, by their component label. NetworkPolicies select their pods by these labels. */
export const JOB_ROLES = {
    rollout: rolloutLabelsOf,
    // With the rollout's labels, a pod may read the members' metrics.
    migration: rolloutLabelsOf,
    replacement: rolloutLabelsOf,
    backup: backupLabelsOf,
    restore: backupLabelsOf,
    archiver: archiverLabelsOf,
    defragmentation: defragmentationLabelsOf,
} as const;
export type JobRole = keyof typeof JOB_ROLES;

/** The options that a Job's pod reads if it has `scriptEnvironment`. */
export const JOB_KEYS = [...JOB_POD_KEYS, ...SCRIPT_KEYS] as const;

export interface JobPod extends Omit<k8s.types.input.core.v1.PodSpec, "containers" | "initContainers" | "volumes"> {
    serviceAccountName: string;
    /** These init containers run after the ones that install the tools. */
    initContainers?: Container[];
    containers: Container[];
    /** The program's volumes need not be listed. One that is listed here replaces that of the same name. */
    volumes?: Volume[];
}

/** The program's volumes that the containers mount, and then the pod's own. */
export function volumesOf(options: Options, pod: JobPod, certificateOptional = false): Volume[] {
    const { initContainers = [], containers, volumes = [] } = pod;
    const mounts = [...initContainers, ...containers].flatMap(
        ({ volumeMounts }) => volumeMounts as k8s.types.input.core.v1.VolumeMount[],
    );
    const own = podVolumes(options, jobScripts(), mounts, certificateOptional);
    return [...own.filter(({ name }) => !volumes.some((volume) => volume.name === name)), ...volumes];
}

export function jobPod(
    options: JobPodOptions,
    role: JobRole,
    pod: JobPod,
    labels: Record<string, string> = {},
): k8s.types.input.core.v1.PodTemplateSpec {
    return jobTemplate(options, role, {
        metadata: { labels: { ...JOB_ROLES[role](options.name), ...labels } },
        spec: {
            restartPolicy: "Never",
            automountServiceAccountToken: true,
            enableServiceLinks: false,
            securityContext: podSecurity(options),
            ...pod,
            initContainers: [...initContainers(options), ...(pod.initContainers ?? [])],
            volumes: volumesOf(options, pod),
        },
    });
}

/** A container that runs one script, by default a small one in the toolbox. If it fails, `kubectl describe` shows the end of its log. */
export function scriptContainer(options: JobPodOptions, script: string, container: Container): Container {
    return {
        image: options.toolboxImage,
        imagePullPolicy: options.imagePullPolicy,
        command: scriptCommand(script),
        resources: withDefaultResources(SMALL, options.helperResources),
        securityContext: RESTRICTED,
        terminationMessagePolicy: "FallbackToLogsOnError",
        volumeMounts: scriptMounts,
        ...container,
    };
}
