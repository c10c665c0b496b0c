/** Arguments with parts of their own: each part is checked, and named by its whole path where it is wrong. */
import type { Check } from "./checks";
import { HIDDEN, type Problem } from "./problem";

export type Parts = Record<string, { check: Check; allowed: string; required?: true }>;

/** All that is wrong with the value at `path`. What has an unknown name is not shown, for it may be a secret; `hint` goes on after the names. */
export function brokenParts(path: string, value: Record<string, unknown>, parts: Parts, hint = ""): Problem[] {
    const unknown = Object.keys(value).filter((key) => !(key in parts) && value[key] !== undefined);
    const known = Object.entries(parts).filter(([key, { check, required }]) =>
        value[key] === undefined ? required : !check(value[key]),
    );
    return [
        ...unknown.map((key) => ({
            key: `${path}.${key}`,
            value: HIDDEN,
            allowed: `no such key; ${path} has ${Object.keys(parts).join(", ")}${hint}`,
        })),
        ...known.map(([key, { allowed }]) => ({ key: `${path}.${key}`, value: value[key], allowed })),
    ];
}
