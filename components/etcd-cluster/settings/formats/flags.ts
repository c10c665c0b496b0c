/**
 * Validates `etcdFlags`. Every flag of etcd 3.4 to 3.7 is either allowed or reserved; an integration test compares both tables
 * with `etcd --help`.
 */
import { isTextMap, type Check } from "../values/checks";
import { closest, didYouMean } from "../values/suggestions";
import { ALLOWED_FLAGS, GATED, type Flag } from "./flags-allowed";
import { RESERVED_FLAGS } from "./flags-reserved";

/** Checks only the shape of the map. `flagProblem` checks each flag. */
export const isFlags: Check = isTextMap((name) =>
    /^[a-z][a-z0-9-]{0,63}$/.test(name)
        ? undefined
        : "Name each flag once, in the form log-level, without leading dashes.",
);

/** What is wrong with this flag in this etcd version and how to fix it, or undefined if it is valid. */
export function flagProblem(name: string, value: string, version: string): string | undefined {
    const flag = ALLOWED_FLAGS.get(name);
    if (flag === undefined) {
        const reserved = RESERVED_FLAGS.find(([prefix]) => name.startsWith(prefix));
        const unknown = `etcd has no such flag${didYouMean(closest(name, [...ALLOWED_FLAGS.keys()]))}`;
        return reserved ? `Remove it: ${reserved[1]}.` : `${unknown} Check the name against etcd --help.`;
    }
    const line = version.split(".").slice(0, 2).join(".");
    if (!flag.lines.includes(line)) {
        return otherVersionFix(name, flag, line);
    }
    return flag.check(value, line) ? undefined : `Set it to ${flag.allowed}.`;
}

/** The fix for a flag that exists only in other etcd versions. */
function otherVersionFix(name: string, { lines }: Flag, line: string): string {
    const other = name.startsWith("experimental-") ? name.replace("experimental-", "") : `experimental-${name}`;
    if (ALLOWED_FLAGS.get(other)?.lines.includes(line)) {
        return `In etcd ${line} this flag is called ${other}. Use that name.`;
    }
    const fix = GATED.includes(name) && line === "3.7" ? "Use feature-gates instead." : "Remove it.";
    return `etcd ${line} does not have this flag (it exists in ${lines.join(", ")}). ${fix}`;
}

type Toggle = [flag: string, gate?: string];

/** The first flag or feature gate of each pair requires the second. */
const LEASES: [Toggle, Toggle][] = [
    [
        ["feature-gates", "LeaseCheckpointPersist"],
        ["feature-gates", "LeaseCheckpoint"],
    ],
    [["experimental-enable-lease-checkpoint-persist"], ["experimental-enable-lease-checkpoint"]],
];

const isOn = (flags: Record<string, string>, [flag, gate]: Toggle) =>
    gate === undefined ? flags[flag] === "true" : (flags[flag] ?? "").split(",").includes(`${gate}=true`);

/** Flags that are valid alone but conflict with each other, each with its fix. */
export function flagConflicts(flags: Record<string, string>, tls: boolean): [name: string, fix: string][] {
    const number = (name: string, otherwise: number) => Number(flags[name] ?? otherwise);
    const heartbeat = number("heartbeat-interval", 100);
    const election = number("election-timeout", 1000);
    const given = Object.keys(flags);
    const found: [string, string][] = [];
    if (election < 5 * heartbeat) {
        const name = flags["election-timeout"] === undefined ? "heartbeat-interval" : "election-timeout";
        found.push([
            name,
            `Make election-timeout (${election}) at least five times heartbeat-interval (${heartbeat}).`,
        ]);
    }
    const { "tls-min-version": min = "TLS1.2", "tls-max-version": max } = flags;
    if (max !== undefined && min > max) {
        found.push(["tls-max-version", `Raise it to at least tls-min-version (${min}).`]);
    }
    if (flags["cipher-suites"] !== undefined && min === "TLS1.3") {
        found.push(["cipher-suites", "TLS 1.3 has fixed cipher suites. Remove this flag, or lower tls-min-version."]);
    }
    for (const name of given.filter((each) => given.includes(`experimental-${each}`))) {
        found.push([`experimental-${name}`, `It is another name for ${name}. Remove one of them.`]);
    }
    for (const name of given.filter((each) => GATED.includes(each) && flags["feature-gates"] !== undefined)) {
        found.push([name, "It cannot be combined with feature-gates. Replace it with its feature gate."]);
    }
    for (const [persist, checkpoint] of LEASES) {
        if (isOn(flags, persist) && !isOn(flags, checkpoint)) {
            found.push([persist[0], `Set ${checkpoint.join(" ")} to true as well, or remove ${persist.join(" ")}.`]);
        }
    }
    for (const name of given.filter((each) => !tls && requiresTls(each))) {
        found.push([name, "It requires TLS. Enable tls, or remove this flag."]);
    }
    return found;
}

export const requiresTls = (flag: string): boolean => /^(tls-|cipher-suites$)/.test(flag);
