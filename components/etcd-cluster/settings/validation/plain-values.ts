/** Refuses Outputs where the value decides which resources exist. Pulumi needs to know those before any Output resolves. */
import { isOutputOrPromise, isUnresolved } from "../../util/unresolved";
import type { Problem } from "../values/problem";
import type { AnySetting, Key } from "../values/setting";

/** One problem for each Output in `value` that must be a plain value. */
export function outputProblems(key: Key, { plain, layout }: AnySetting, value: unknown): Problem[] {
    if (plain !== undefined) {
        return isUnresolved(value) ? [problem(key, value, plain)] : [];
    }
    return Object.entries(layout?.plain ?? {}).flatMap(([pattern, reason]) =>
        outputsAt(key, value, pattern.split(".").slice(1)).map(([path, output]) => problem(path, output, reason)),
    );
}

const problem = (key: string, value: unknown, reason: string): Problem => ({
    key,
    value,
    fix: `It must be a plain value, because it ${reason}.`,
});

/** The Outputs at the end of `steps`, with their paths. The step `*` matches every field or item. */
function outputsAt(path: string, value: unknown, [step, ...rest]: string[]): [path: string, output: unknown][] {
    if (isOutputOrPromise(value)) {
        return step === undefined ? [[path, value]] : [];
    }
    const parts = typeof value === "object" && value !== null && step !== undefined ? Object.entries(value) : [];
    return parts
        .filter(([field]) => step === "*" || step === field)
        .flatMap(([field, part]) => outputsAt(`${path}.${field}`, part, rest));
}
