/**
 * Has members compare their data, as etcd itself can: each time history is compacted, and before a member serves again after a restart. The
 * second one waits seven seconds for each member that does not answer, so the scripts order it only while a quorum serves without this member.
 */
import type * as k8s from "@pulumi/kubernetes";

import type { EtcdOptions } from "../config/options";
import { flagVariables, variableOf } from "./etcd-flags";

/** What a variable for the scripts is called: its value is that of etcd's variable, without the `true` or `false` at its end. */
const AT_START = "COMPARE_AT_START";

/** The gates of 3.6 and later, by the flags that did the same before. */
const REGULAR = { flag: "experimental-compact-hash-check-enabled", gate: "CompactHashCheck" };
const INITIAL = { flag: "experimental-initial-corrupt-check", gate: "InitialCorruptCheck" };

/** Flags of etcd for a member: the user's, and the comparisons where those leave them open. */
export function etcdVariables({
    version,
    etcdFlags,
}: Pick<EtcdOptions, "version" | "etcdFlags">): k8s.types.input.core.v1.EnvVar[] {
    return /^v?3\.[45]\./.test(version) ? byFlags(version, etcdFlags) : byGates(etcdFlags);
}

function byFlags(version: string, given: Record<string, string>): k8s.types.input.core.v1.EnvVar[] {
    // 3.4 can only read the whole database for it.
    const regular = /^v?3\.4\./.test(version)
        ? { "experimental-corrupt-check-time": "12h" }
        : { [REGULAR.flag]: "true" };
    return [
        ...(given[INITIAL.flag] === undefined ? [{ name: AT_START, value: `${variableOf(INITIAL.flag)}=` }] : []),
        ...flagVariables({ ...regular, ...given }),
    ];
}

function byGates({ "feature-gates": gates, ...others }: Record<string, string>): k8s.types.input.core.v1.EnvVar[] {
    const isOpen = ({ flag, gate }: typeof REGULAR) => others[flag] === undefined && !gates?.includes(`${gate}=`);
    const list = [...(gates ? [gates] : []), ...(isOpen(REGULAR) ? [`${REGULAR.gate}=true`] : [])];
    const variable = variableOf("feature-gates");
    if (isOpen(INITIAL)) {
        const order = { name: AT_START, value: `${variable}=${[...list, `${INITIAL.gate}=`].join()}` };
        return [order, ...flagVariables(others)];
    }
    return [...(list.length > 0 ? [{ name: variable, value: list.join() }] : []), ...flagVariables(others)];
}
