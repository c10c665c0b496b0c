/** What the pods of all Jobs have in common: they run a script once, as an account that may do no more than that script needs. */
import type * as k8s from "@pulumi/kubernetes";

import type { EtcdOptions } from "../config/options";
import { CONFINED, initContainers, podSecurity, run } from "./pod";
import { shaped, type OurTemplate } from "./pod-settings";

type Container = k8s.types.input.core.v1.Container;

/** `component` as for {@link shaped}. `spec`: whose account it is, and what runs; its init containers come after those that bring the tools. */
export function jobPod(
    options: EtcdOptions,
    component: string,
    labels: Record<string, string>,
    spec: OurTemplate["spec"] & { serviceAccountName: string; initContainers?: Container[] },
): k8s.types.input.core.v1.PodTemplateSpec {
    return shaped(options, "job", component, {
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

/** A container that runs that script of ours. What it says last is shown by `kubectl describe`. */
export function scriptContainer(options: EtcdOptions, script: string, container: Container): Container {
    return {
        imagePullPolicy: options.imagePullPolicy,
        command: run(script),
        securityContext: CONFINED,
        terminationMessagePolicy: "FallbackToLogsOnError",
        ...container,
    };
}
