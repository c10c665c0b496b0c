/**
 * Validates the arguments before any resource is registered. One error lists every problem with its key, value and fix, so that
 * users do not find them one preview at a time.
 */
import { isUnresolved } from "../../util/unresolved";
import { CHECKS } from "../checks";
import { findingsOf } from "../checks/findings";
import type { OptionKey } from "../options";
import { resolve } from "../options/resolve";
import { EACH_SETTING, KEYS } from "../topics";
import type { EtcdClusterArgs } from "../types";
import { isRecord } from "../values/checks";
import { entryProblems } from "../values/entries";
import { HIDDEN, type Problem } from "../values/problem";
import type { AnySetting, Key, PlainArgs } from "../values/setting";
import { outputProblems } from "./plain-values";
import { withUnitAdvice } from "./unit-advice";
import { unknownSetting } from "./unknown-settings";

/**
 * Unknown arguments first, then invalid values, then conflicts. Empty if the arguments are valid. Whatever depends on the value of
 * an Output is left to update/arguments/awaited.ts.
 */
export function problemsOf(given: EtcdClusterArgs): Problem[] {
    const args: unknown = given;
    if (!isRecord(args)) {
        return [{ key: "args", value: args, allowed: "an object" }];
    }
    const known = new Set<string>(KEYS);
    const unknown = Object.keys(args).filter((key) => !known.has(key));
    // An omitted argument takes its default, which is valid.
    const invalid = EACH_SETTING.filter(([key]) => args[key] !== undefined)
        .map(([key, setting]) => ({ key, problems: settingProblems(key, setting, args[key]) }))
        .filter(({ problems }) => problems.length > 0);
    const invalidKeys = new Set(invalid.map(({ key }) => key));
    return [
        ...unknown.map((key) => unknownSetting(key, args[key])),
        ...invalid.flatMap(({ problems }) => problems).map(withUnitAdvice),
        ...conflicts(given, invalidKeys),
    ];
}

function conflicts(given: EtcdClusterArgs, invalid: Set<Key>): Problem[] {
    const argsOf = (keys: Key[]) => Object.fromEntries(keys.map((key) => [key, given[key]])) as PlainArgs;
    const valid = KEYS.filter((key) => !invalid.has(key));
    const known = valid.filter((key) => !isUnresolved(given[key]));
    const args = argsOf(valid);
    const options = resolve(argsOf(known));
    const usable = { conflict: known, presence: valid, warning: [] as Key[] };
    return CHECKS.filter(({ kind, keys }) => keys.every((key) => usable[kind].includes(key))).flatMap((check) => {
        const key = check.keys[0]!;
        const value = args[key] ?? options[key as OptionKey];
        return findingsOf(check, options, args).map((found) =>
            typeof found === "string" ? { key, value, fix: found } : found,
        );
    });
}

function settingProblems(key: Key, setting: AnySetting, value: unknown): Problem[] {
    const { check, secret, allowed, problems } = setting;
    if (!isUnresolved(value)) {
        if (check(value)) {
            return [];
        }
        const byField = problems?.(value) ?? [];
        return byField.length > 0 ? byField : entryProblems(key, secret ? HIDDEN : value, check, allowed);
    }
    const refused = outputProblems(key, setting, value);
    // The plain fields beside an Output are checked now, because some of them decide which resources exist.
    return refused.length > 0 ? refused : (problems?.(value) ?? []).filter((each) => !isUnresolved(each.value));
}
