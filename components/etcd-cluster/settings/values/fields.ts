/** Validates an object argument field by field, and reports each problem under the field's full path. */
import { isOutputOrPromise } from "../../util/unresolved";
import { isOneOf, isRecord } from "./checks";
import { entryProblems } from "./entries";
import { HIDDEN, type Problem } from "./problem";
import { fieldsOf, type Rule } from "./respell";
import { closest, didYouMean } from "./suggestions";

interface Field extends Rule {
    allowed: string;
    required?: true;
    fields?: Fields;
    /** A better message than `allowed` for some invalid values. */
    fix?: (value: unknown) => string | undefined;
}

/** With the type of the object, a field without an entry is a type error. */
export type Fields<T = Record<string, unknown>> = Record<keyof T, Field>;

export const oneOf = (choices: Record<string, string>): Field => ({
    check: isOneOf(Object.values(choices)),
    allowed: Object.values(choices).join(", "),
});

export const nested = (allowed: string, fields: Fields): Field => ({
    check: isRecord,
    spelling: fieldsOf(fields),
    allowed,
    fields,
});

/** A problem for each rule that applies: fields that are valid alone but conflict with each other. */
export const fieldConflicts = (
    path: string,
    value: Record<string, unknown>,
    rules: [applies: boolean, field: string, fix: string][],
): Problem[] =>
    rules
        .filter(([applies]) => applies)
        .map(([, field, fix]) => ({ key: `${path}.${field}`, value: value[field], fix }));

/** The unknown, missing and invalid fields. A field that is an Output passes. `hint` is appended to the error for an unknown field. */
export function fieldProblems(path: string, value: Record<string, unknown>, fields: Fields, hint = ""): Problem[] {
    const known = Object.entries(fields).filter(([key, { check, required }]) =>
        value[key] === undefined ? required : !isOutputOrPromise(value[key]) && !check(value[key]),
    );
    return [
        ...unknownFields(path, value, Object.keys(fields), hint),
        ...known.flatMap(([key, field]): Problem[] => {
            const fix = field.fix?.(value[key]);
            return fix === undefined
                ? entryProblems(`${path}.${key}`, value[key], field.check, field.allowed)
                : [{ key: `${path}.${key}`, value: value[key], fix }];
        }),
        ...Object.entries(fields).flatMap(([key, { fields: inner }]) =>
            inner && isRecord(value[key]) ? fieldProblems(`${path}.${key}`, value[key], inner, hint) : [],
        ),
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
