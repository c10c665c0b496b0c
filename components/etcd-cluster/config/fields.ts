/** Validates an object argument field by field, and reports each problem under the field's full path. */
import { isOutputOrPromise } from "../util/unresolved";
import type { Rule } from "./spelling/respell";
import { isRecord, RESOURCE_NAMES } from "./checks";
import { HIDDEN, type Problem } from "./problem";
import { closest, didYouMean } from "./suggestions";

interface Field extends Rule {
    allowed: string;
    required?: true;
    /** A better message than `allowed` for some invalid values. */
    fix?: (value: unknown) => string | undefined;
}

export type Fields = Record<string, Field>;

/** Outputs pass. `hint` is appended to the error for an unknown field. */
export function fieldProblems(path: string, value: Record<string, unknown>, fields: Fields, hint = ""): Problem[] {
    const known = Object.entries(fields).filter(([key, { check, required }]) =>
        value[key] === undefined ? required : !isOutputOrPromise(value[key]) && !check(value[key]),
    );
    return [
        ...unknownFields(path, value, Object.keys(fields), hint),
        ...known.map(([key, field]): Problem => {
            const fix = field.fix?.(value[key]);
            return {
                key: `${path}.${key}`,
                value: value[key],
                ...(fix === undefined ? { allowed: field.allowed } : { fix }),
            };
        }),
    ];
}

/** Longer lists of field names are left out of a message. */
const MAX_LISTED = 20;

/** The fields of `value` that are not among `names`. Their values are hidden because they may be secrets. */
export function unknownFields(path: string, value: unknown, names: string[], hint = ""): Problem[] {
    const accepted =
        names.length > MAX_LISTED ? "Check the spelling, or remove it." : `${path} accepts ${names.join(", ")}.`;
    return Object.entries(isRecord(value) ? value : {})
        .filter(([key, part]) => !names.includes(key) && part !== undefined)
        .map(([key]) => ({
            key: `${path}.${key}`,
            value: HIDDEN,
            fix: `There is no such key${didYouMean(closest(key, names))} ${accepted}${hint}`,
        }));
}

/** The unknown fields in requests and limits. */
export function unknownResources(path: string, value: unknown): Problem[] {
    const lists = ["requests", "limits"];
    return [
        ...unknownFields(path, value, lists),
        ...lists.flatMap((list) => unknownFields(`${path}.${list}`, isRecord(value) && value[list], RESOURCE_NAMES)),
    ];
}
