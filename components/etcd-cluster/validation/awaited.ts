/** Waits for the Outputs in the arguments, and validates again. A preview checks the values that it knows; `pulumi up` checks all. */
import type { EtcdClusterArgs } from "../args";
import { redacted, stringsIn } from "../util/redact";
import { awaitValue, isOutputOrPromise, isUnresolved } from "../util/unresolved";
import { normalized } from "./normalize";
import type { Key } from "../config/setting";
import { clientNamespaceProblems } from "../clients/checks";
import { errorOf, HIDDEN } from "../config/problem";
import { problemsOf } from "./validate";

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
    return { values, secrets, problems: found.length === 0 ? undefined : redacted(errorOf(found).message, secrets) };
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
