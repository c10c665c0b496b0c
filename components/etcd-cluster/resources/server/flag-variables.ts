import type { Variables } from "../pods/variables";

/** The environment variable from which etcd reads a flag. */
export const variableOf = (flag: string) => `ETCD_${flag.toUpperCase().replaceAll("-", "_")}`;

export function flagVariables(flags: Record<string, string>): Variables {
    return Object.keys(flags)
        .sort()
        .map((flag) => ({ name: variableOf(flag), value: flags[flag]! }));
}
