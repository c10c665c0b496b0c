/** The pod template that all Jobs share. A Job runs a script once, with only the permissions that the script needs. */
import type * as k8s from "@pulumi/kubernetes";

import { archiverLabelsOf, backupLabelsOf, defragmentationLabelsOf, rolloutLabelsOf } from "../../names";
import { withDefaultResources } from "../../settings/formats/resources";
import type { Options } from "../../settings/options";
import { scriptsFor } from "../shared/scripts";
import { initContainers, podSecurity, RESTRICTED, SCRIPT_KEYS, scriptCommand, SMALL } from "./pod";
import { JOB_POD_KEYS, jobTemplate, type JobPodOptions } from "./templates";
import { podVolumes, scriptMounts } from "./volumes";

type Container = k8s.types.input.core.v1.Container;
type Volume = k8s.types.input.core.v1.Volume;

/** The kinds of Job, by their component label. NetworkPolicies select their pods by `labels`. */
export const JOB_ROLES = {
    rollout: { labels: rolloutLabelsOf, scripts: "rollout" },
    // With the rollout's labels, a pod may read the members' metrics.
    migration: { labels: rolloutLabelsOf, scripts: "migration" },
    replacement: { labels: rolloutLabelsOf, scripts: "replace" },
    backup: { labels: backupLabelsOf, scripts: "backup" },
    restore: { labels: backupLabelsOf, scripts: "backup" },
    archiver: { labels: archiverLabelsOf, scripts: "backup" },
    defragmentation: { labels: defragmentationLabelsOf, scripts: "defrag" },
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
export function volumesOf(options: Options, role: JobRole, pod: JobPod, certificateOptional = false): Volume[] {
    const { initContainers = [], containers, volumes = [] } = pod;
    const mounts = [...initContainers, ...containers]
        .flatMap(({ volumeMounts }) => volumeMounts as k8s.types.input.core.v1.VolumeMount[])
        .filter(({ name }) => !volumes.some((volume) => volume.name === name));
    return [...podVolumes(options, scriptsFor(JOB_ROLES[role].scripts), mounts, certificateOptional), ...volumes];
}

export function jobPod(
    options: JobPodOptions,
    role: JobRole,
    pod: JobPod,
    labels: Record<string, string> = {},
): k8s.types.input.core.v1.PodTemplateSpec {
    return jobTemplate(options, role, {
        metadata: { labels: { ...JOB_ROLES[role].labels(options.name), ...labels } },
        spec: {
            restartPolicy: "Never",
            automountServiceAccountToken: true,
            enableServiceLinks: false,
            securityContext: podSecurity(options),
            ...pod,
            initContainers: [...initContainers(options), ...(pod.initContainers ?? [])],
            volumes: volumesOf(options, role, pod),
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
