/** Validates the arguments at once, and again when their Outputs have resolved. A preview checks only the values that it knows. */
import * as pulumi from "@pulumi/pulumi";

import { clientNamespaceProblems } from "../../settings/options/client-certificates";
import { KEYS } from "../../settings/topics";
import type { EtcdClusterArgs } from "../../settings/types";
import { normalized } from "../../settings/validation/normalize";
import { problemsOf } from "../../settings/validation/validate";
import { formatProblems, HIDDEN, type Problem } from "../../settings/values/problem";
import type { Key } from "../../settings/values/setting";
import { awaitValue } from "../../util/awaiting";
import { redacted, stringsIn } from "../../util/redact";
import { unknownOutput } from "../../util/sdk-internals";
import { isOutputOrPromise, isUnresolved } from "../../util/unresolved";

/** The engine prints a RunError without a stack trace. */
export function throwIfAny(problems: Problem[]): void {
    if (problems.length > 0) {
        throw new pulumi.RunError(formatProblems(problems));
    }
}

export const validate = (args: EtcdClusterArgs): void => throwIfAny(problemsOf(args));

export interface AwaitedArguments {
    /** An Output stays in place only if its value is unknown. */
    values: EtcdClusterArgs;
    /** The strings that came from secret Outputs. */
    secrets: string[];
    /** The error text, if the values are invalid. */
    problems?: string;
}

export async function awaitArguments(args: EtcdClusterArgs): Promise<AwaitedArguments> {
    const secretKeys = new Set<Key>();
    const secrets: string[] = [];
    const entries = Object.entries(args).map(async ([key, given]) => {
        const onSecret = (value: unknown) => {
            secretKeys.add(key as Key);
            secrets.push(...stringsIn(value));
        };
        return [key, await awaitParts(given, onSecret)];
    });
    const asGiven = Object.fromEntries(await Promise.all(entries)) as EtcdClusterArgs;
    const values = normalized(asGiven);
    for (const key of secretKeys) {
        // A secret is still secret in another spelling.
        const before = stringsIn(asGiven[key]);
        secrets.push(...stringsIn(values[key]).filter((text) => !before.includes(text)));
    }
    const found = [...problemsOf(values), ...clientNamespaceProblems(args, values)].map((problem) =>
        secretKeys.has(problem.key.split(/[.[]/)[0] as Key) ? { ...problem, value: HIDDEN } : problem,
    );
    return { values, secrets, problems: found.length === 0 ? undefined : redacted(formatProblems(found), secrets) };
}

/** Resolves each Output separately, so that an unknown one does not hide its neighbors from validation. */
async function awaitParts(given: unknown, onSecret: (value: unknown) => void): Promise<unknown> {
    if (isOutputOrPromise(given)) {
        const { value, secret } = await awaitValue(given);
        if (secret && !isOutputOrPromise(value)) {
            onSecret(value);
        }
        // Resources were chosen on the assumption that the value is set, so undefined must not pass as omitted.
        return value ?? null;
    }
    if (!isUnresolved(given)) {
        return given;
    }
    const parts = await Promise.all(Object.values(given as object).map((part) => awaitParts(part, onSecret)));
    return Array.isArray(given)
        ? parts
        : Object.fromEntries(Object.keys(given as object).map((key, n) => [key, parts[n]]));
}

/** The arguments, in which each unresolved one yields its validated spelling. It stays as secret and as dependent as it was. */
export function checkedArguments(args: EtcdClusterArgs, awaited: Promise<AwaitedArguments>): EtcdClusterArgs {
    const checked = (key: Key): unknown =>
        pulumi.all([args[key] as unknown]).apply(async () => {
            const { values, problems } = await awaited;
            // The component's hook reports the problems and stops the program.
            return problems === undefined ? values[key] : unknownOutput();
        });
    return Object.fromEntries(KEYS.map((key) => [key, isUnresolved(args[key]) ? checked(key) : args[key]]));
}
