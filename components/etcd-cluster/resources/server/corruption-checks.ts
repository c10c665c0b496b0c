/**
 * Enables etcd's corruption checks: one after each compaction, and one before a restarted member serves. The startup
 * check waits seven seconds for each unreachable member, so the scripts enable it only while a quorum serves without
 * this member.
 */
import type { EtcdOptions } from "../../settings/options";
import { flagVariables, variableOf, type Variables } from "../pods/variables";

/** Holds the assignment that controls the startup check. The scripts append `true` or `false` and export it. */
const STARTUP_CHECK_VARIABLE = "COMPARE_AT_START";

/** The feature gates of etcd 3.6 and later, with the flags that they replace. */
const PERIODIC = { flag: "experimental-compact-hash-check-enabled", gate: "CompactHashCheck" };
const INITIAL = { flag: "experimental-initial-corrupt-check", gate: "InitialCorruptCheck" };

/** The user's etcd flags, plus the corruption checks that those flags do not configure. */
export function etcdVariables({ version, etcdFlags }: Pick<EtcdOptions, "version" | "etcdFlags">): Variables {
    return /^v?3\.[45]\./.test(version) ? usingFlags(version, etcdFlags) : usingFeatureGates(etcdFlags);
}

function usingFlags(version: string, userFlags: Record<string, string>): Variables {
    // etcd 3.4 has only a check that reads the whole database.
    const periodic = /^v?3\.4\./.test(version)
        ? { "experimental-corrupt-check-time": "12h" }
        : { [PERIODIC.flag]: "true" };
    return [
        ...(userFlags[INITIAL.flag] === undefined
            ? [{ name: STARTUP_CHECK_VARIABLE, value: `${variableOf(INITIAL.flag)}=` }]
            : []),
        ...flagVariables({ ...periodic, ...userFlags }),
    ];
}

function usingFeatureGates({ "feature-gates": gates, ...others }: Record<string, string>): Variables {
    const isUnset = ({ flag, gate }: typeof PERIODIC) => others[flag] === undefined && !gates?.includes(`${gate}=`);
    const list = [...(gates ? [gates] : []), ...(isUnset(PERIODIC) ? [`${PERIODIC.gate}=true`] : [])];
    const variable = variableOf("feature-gates");
    if (isUnset(INITIAL)) {
        const startupCheck = {
            name: STARTUP_CHECK_VARIABLE,
            value: `${variable}=${[...list, `${INITIAL.gate}=`].join()}`,
        };
        return [startupCheck, ...flagVariables(others)];
    }
    return [...(list.length > 0 ? [{ name: variable, value: list.join() }] : []), ...flagVariables(others)];
}
