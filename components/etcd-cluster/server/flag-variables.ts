import type * as k8s from "@pulumi/kubernetes";

/** The environment variable from which etcd reads a flag. */
export const variableOf = (flag: string) => `ETCD_${flag.toUpperCase().replaceAll("-", "_")}`;

export function flagVariables(flags: Record<string, string>): k8s.types.input.core.v1.EnvVar[] {
    return Object.keys(flags)
        .sort()
        .map((flag) => ({ name: variableOf(flag), value: flags[flag]! }));
}
