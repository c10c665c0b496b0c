/** The pod template that all Jobs share. A Job runs a script once, with only the permissions that the script needs. */
import type * as k8s from "@pulumi/kubernetes";

import type { EtcdOptions } from "../config/options";
import { RESTRICTED, initContainers, podSecurity, scriptCommand } from "./pod";
import { withPodSettings, type BaseTemplate } from "./templates";

type Container = k8s.types.input.core.v1.Container;

/**
 * `component` is the value of the component label. The init containers in `spec` run after those that install the
 * tools.
 */
export function jobPod(
    options: EtcdOptions,
    component: string,
    labels: Record<string, string>,
    spec: BaseTemplate["spec"] & { serviceAccountName: string; initContainers?: Container[] },
): k8s.types.input.core.v1.PodTemplateSpec {
    return withPodSettings(options, "job", component, {
        metadata: { labels },
        spec: {
            restartPolicy: "Never",
            automountServiceAccountToken: true,
            enableServiceLinks: false,
            securityContext: podSecurity(options),
            ...spec,
            initContainers: [...initContainers(options), ...(spec.initContainers ?? [])],
        },
    });
}

/** A container that runs one script. If it fails, `kubectl describe` shows the end of its log. */
export function scriptContainer(options: EtcdOptions, script: string, container: Container): Container {
    return {
        imagePullPolicy: options.imagePullPolicy,
        command: scriptCommand(script),
        securityContext: RESTRICTED,
        terminationMessagePolicy: "FallbackToLogsOnError",
        ...container,
    };
}
