/**
 * Validates the arguments before any resource is registered. One error lists every problem with its key, value and fix, so that
 * users do not find them one preview at a time.
 */
import type { EtcdClusterArgs } from "../../args";
import { isUnresolved, awaitValue } from "../../util/unresolved";
import { resolve, type EtcdOptions } from "../options";
import { EACH_SETTING, KEYS } from "../settings";
import { isRecord } from "./checks";
import { conflicts } from "./conflicts";
import { errorOf, HIDDEN, type Problem } from "./problem";

/** Unknown arguments first, then invalid values, then conflicts. Empty if the arguments are valid. */
export function problemsOf(args: EtcdClusterArgs): Problem[] {
    return examine(args).problems;
}

/** The arguments with all defaults applied. Throws one pulumi.RunError that lists every problem. */
export function validated(args: EtcdClusterArgs): EtcdOptions {
    const { problems, options } = examine(args);
    if (options === undefined || problems.length > 0) {
        throw errorOf(problems);
    }
    return options;
}

/**
 * Waits for Output arguments and validates again. Returns the error text, or undefined. A preview checks the values that it
 * knows; `pulumi up` checks all of them.
 */
export async function problemsOfOutputs(args: EtcdClusterArgs): Promise<string | undefined> {
    const outputKeys = KEYS.filter((key) => isUnresolved(args[key]));
    const values = await Promise.all(outputKeys.map(async (key) => ({ key, ...(await awaitValue(args[key])) })));
    // An Output that resolves to undefined must not pass as an omitted argument.
    const known = Object.fromEntries(values.map(({ key, value }) => [key, value ?? null]));
    const hidden = new Set<string>(values.filter(({ secret }) => secret).map(({ key }) => key));
    const problems = problemsOf({ ...args, ...known });
    return problems.length === 0
        ? undefined
        : errorOf(problems.map((each) => (hidden.has(each.key) ? { ...each, value: HIDDEN } : each))).message;
}

/** `options` is built from the individually valid arguments, with defaults for the rest. */
function examine(given: EtcdClusterArgs): { problems: Problem[]; options?: EtcdOptions } {
    const args: unknown = given;
    if (!isRecord(args)) {
        return { problems: [{ key: "args", value: args, allowed: "an object" }] };
    }
    const known = new Set<string>(KEYS);
    const unknown = Object.keys(args).filter((key) => !known.has(key));
    // An omitted argument takes its default, which is valid.
    const invalid = EACH_SETTING.filter(
        ([key, { check, acceptsOutput }]) =>
            args[key] !== undefined && !(acceptsOutput && isUnresolved(args[key])) && !check(args[key]),
    );
    const invalidKeys = new Set(invalid.map(([key]) => key));
    const valid: EtcdClusterArgs = Object.fromEntries(
        KEYS.filter((key) => !invalidKeys.has(key)).map((key) => [key, args[key]]),
    );
    const options = resolve(valid);
    const problems = [
        ...unknown.map((key) => ({
            key,
            // The key may be a misspelled rootPassword.
            value: typeof args[key] === "number" ? args[key] : HIDDEN,
            fix: "There is no such setting. Check the spelling in docs/configuration.md, or remove it.",
        })),
        ...invalid.flatMap(([key, { secret, allowed, problems }]) =>
            problems ? problems(args[key]) : [{ key, value: secret ? HIDDEN : args[key], allowed }],
        ),
        ...conflicts(valid, options, invalidKeys),
    ];
    return { problems, options };
}
