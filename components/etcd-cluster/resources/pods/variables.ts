import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

export type Variables = k8s.types.input.core.v1.EnvVar[];

/** Environment variables in the given order, without those that are undefined or false. */
export const variables = (values: Record<string, pulumi.Input<string> | undefined | false>, prefix = ""): Variables =>
    Object.entries(values).flatMap(([name, value]) =>
        value === undefined || value === false ? [] : [{ name: prefix + name, value }],
    );

/** The environment variable from which etcd reads a flag. */
export const variableOf = (flag: string) => `ETCD_${flag.toUpperCase().replaceAll("-", "_")}`;

export function flagVariables(flags: Record<string, string>): Variables {
    return Object.keys(flags)
        .sort()
        .map((flag) => ({ name: variableOf(flag), value: flags[flag]! }));
}
