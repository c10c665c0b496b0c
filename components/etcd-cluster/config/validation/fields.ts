/** Validates an object argument field by field, and reports each problem under the field's full path. */
import { isOutputOrPromise } from "../../util/unresolved";
import type { Check } from "./checks";
import { HIDDEN, type Problem } from "./problem";

export type Fields = Record<string, { check: Check; allowed: string; required?: true }>;

/** Values of unknown fields are hidden because they may be secrets. Outputs pass. `hint` is appended to the error for an unknown field. */
export function fieldProblems(path: string, value: Record<string, unknown>, fields: Fields, hint = ""): Problem[] {
    const unknown = Object.keys(value).filter((key) => !(key in fields) && value[key] !== undefined);
    const known = Object.entries(fields).filter(([key, { check, required }]) =>
        value[key] === undefined ? required : !isOutputOrPromise(value[key]) && !check(value[key]),
    );
    return [
        ...unknown.map((key) => ({
            key: `${path}.${key}`,
            value: HIDDEN,
            fix: `There is no such key; ${path} accepts ${Object.keys(fields).join(", ")}.${hint}`,
        })),
        ...known.map(([key, { allowed }]) => ({ key: `${path}.${key}`, value: value[key], allowed })),
    ];
}
