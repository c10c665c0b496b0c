/** An invalid argument, and the error that lists all of them. */
import { attempt } from "../../util/attempt";
import { isUnresolved } from "../../util/unresolved";
import { describeInvisible, printable } from "./characters";

/** `allowed` describes the valid values. Where that is not enough, `fix` says in full sentences what is wrong and what to do. */
export type Problem = { key: string; value: unknown } & (
    { allowed: string; fix?: undefined } | { fix: string; allowed?: undefined }
);

/** Replaces a value that may be a secret. */
export const HIDDEN = "(not shown)";

export const formatProblems = (problems: Problem[]): string =>
    [
        `the etcd cluster's configuration has ${countOf(problems.length)}:`,
        ...problems.map(formatProblem),
        "Nothing was changed.",
    ].join("\n");

export function formatProblem({ key, value, allowed, fix }: Problem): string {
    const line = `  ${formatKey(key)} is ${formatValue(value)}${fix ? `. ${fix}` : `; allowed: ${allowed}`}`;
    const inName = describeInvisible(key);
    const invisible = inName ?? (isUnresolved(value) ? undefined : describeInvisible(textOf(value)));
    return invisible ? `${line}${fix ? "" : "."} The ${inName ? "name" : "value"} contains ${invisible}.` : line;
}

const MAX_VALUE_LENGTH = 120;

/** Formats any value on one line, with control and invisible characters escaped. */
function formatValue(value: unknown): string {
    if (value === undefined) {
        return "not set";
    }
    if (isUnresolved(value)) {
        return "an unresolved Output";
    }
    const text = printable(textOf(value));
    return text.length > MAX_VALUE_LENGTH ? `${text.slice(0, MAX_VALUE_LENGTH)}... (${text.length} characters)` : text;
}

const formatKey = (key: string) => (/^[\w.-]{1,100}$/.test(key) ? key : formatValue(key));

/** A circular reference or a BigInt has no JSON, so it is shown by its type. */
const textOf = (value: unknown): string => attempt(() => JSON.stringify(value)) ?? typeof value;

const countOf = (count: number) => (count === 1 ? "1 problem" : `${count} problems`);
