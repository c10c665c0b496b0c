/** Builds a Job, CronJob or Deployment from options that may be Outputs. */
import * as pulumi from "@pulumi/pulumi";

import type { EtcdOptions } from "../config/options";
import { resolved } from "../config/outputs";
import type { Metadata } from "./metadata";

/**
 * The manifest that `build` returns for the object called `name`. If it reads an unresolved argument, then the spec and the labels
 * become Outputs. The name stays plain, so that the preview can tell an update from a replacement.
 */
export function workload<T extends object>(options: EtcdOptions, name: string, build: (options: EtcdOptions) => T): T {
    const manifest = resolved(options, build);
    if (!pulumi.Output.isInstance<Record<string, unknown>>(manifest)) {
        return manifest as T;
    }
    const field = (key: "labels" | "annotations") =>
        manifest.apply(({ metadata }) => (metadata as Metadata & { annotations?: object })[key]);
    return {
        metadata: { name, namespace: options.namespace, labels: field("labels"), annotations: field("annotations") },
        spec: manifest.apply(({ spec }) => spec),
    } as T;
}
