// Generates a change of every setting, and groups the changes so that few stacks and previews cover them all.
import { isDeepStrictEqual } from "util";

import type { Key, PlainArgs } from "../../../components/etcd-cluster/settings/values/setting";
import { KEYS } from "../../../components/etcd-cluster/settings/topics";
import { problemsOf } from "../../../components/etcd-cluster/settings/validation/validate";
import { valuesOf } from "./values";

/** `from` and `to` have the same keys. An undefined value means that the setting must be unset. */
export interface Change {
    key: Key;
    title: string;
    from: PlainArgs;
    to: PlainArgs;
}

const isValid = (args: PlainArgs) => problemsOf(args).length === 0;

function changesOf(key: Key): Change[] {
    const { values, needs = {} } = valuesOf(key);
    const given = values.map((value): PlainArgs => ({ ...needs, [key]: value }));
    if (given.length === 0) {
        return [];
    }
    const nothing = Object.fromEntries(Object.keys(given[0]!).map((each) => [each, undefined]));
    // Some settings that it needs are invalid without it.
    const unset = isValid(needs) ? { ...nothing, ...needs } : nothing;
    const change = (what: string, from: PlainArgs, to: PlainArgs) => ({ key, title: `${key} ${what}`, from, to });
    return [
        change("set", unset, given[0]!),
        ...given.slice(1).map((next, index) => change(`changed (${index + 1})`, given[index]!, next)),
        change("unset", given[0]!, unset),
        ...(isDeepStrictEqual(unset, nothing) ? [] : [change("unset with what it needs", given[0]!, nothing)]),
    ];
}

export const CHANGES: Change[] = KEYS.flatMap(changesOf);

export const argsOf = (changes: Change[], side: "from" | "to", base: PlainArgs = {}): PlainArgs =>
    Object.assign({}, base, ...changes.map((change) => change[side]));

/** Whether no two of the changes need different values of one setting. */
function agree(changes: Change[], side: "from" | "to"): boolean {
    const all = argsOf(changes, side);
    return changes.every((change) => isDeepStrictEqual({ ...all, ...change[side] }, all));
}

const TLS_SOURCE: Key[] = ["tls", "tlsSecret", "tlsIssuer", "tlsCaGenerations", "tlsMigration"];

/** Whether a refusal that starts with `word` concerns the change. That of TLS does not say which of its settings it means. */
export const alters = ({ from, to }: Change, word: string): boolean =>
    (word.toLowerCase().startsWith("tls") ? TLS_SOURCE : [word as Key]).some(
        (key) => !isDeepStrictEqual(from[key], to[key]),
    );

/** Puts each change into the first group that it fits. */
function grouped(changes: Change[], fits: (group: Change[]) => boolean): Change[][] {
    const groups: Change[][] = [];
    for (const change of changes) {
        const group = groups.find((each) => fits([...each, change]));
        if (group) {
            group.push(change);
        } else {
            groups.push([change]);
        }
    }
    return groups;
}

/** The changes that can start from the same stack. */
export const byStack = (changes: Change[]): Change[][] =>
    grouped(changes, (group) => {
        const base = argsOf(group, "from");
        return agree(group, "from") && isValid(base) && group.every(({ to }) => isValid({ ...base, ...to }));
    });

/** The changes to the stack with the arguments `base` that can share a preview. */
export const byPreview = (changes: Change[], base: PlainArgs): Change[][] =>
    grouped(
        changes,
        (group) =>
            agree(group, "to") &&
            group.filter((change) => alters(change, "tls")).length <= 1 &&
            isValid(argsOf(group, "to", base)),
    );
