/** Applies spellings to a value and its parts. A valid value is never rewritten, so no existing stack renders differently. */
import { isOutputOrPromise } from "../../util/unresolved";
import { isRecord, type Check } from "./checks";
import { boolean, choice, integer, text, type Spelling } from "./scalar-spelling";

/** A setting, a field or an etcd flag. */
export interface Rule {
    check: Check;
    /**
     * Reads other ways to write the value; for a list, to write an item. Types, surrounding whitespace and the choices of `isOneOf`
     * need none. For an object or a map, it is `fieldsOf` or `mapOf`.
     */
    spelling?: Spelling;
    /** Only this spelling applies. For text in which whitespace counts. */
    onlySpelling?: Spelling;
}

/** The valid spelling of the value. Without one, the value stays as given, so that the error shows what the user wrote. */
export function respelled(value: unknown, rule: Rule): unknown {
    const { check, spelling, onlySpelling } = rule;
    if (value === undefined || value === null || isOutputOrPromise(value)) {
        return value;
    }
    if (check.item !== undefined) {
        return respelledList(value, check, { ...rule, check: check.item });
    }
    if (typeof value === "object") {
        return spelling?.(value) ?? value;
    }
    const spellings = onlySpelling ? [onlySpelling] : [text, integer, boolean, choice(check.choices ?? []), spelling];
    return check(value) ? value : (spellings.map((each) => each?.(value)).find(check) ?? value);
}

/** A single item, or text with commas, stands for a list. */
function respelledList(value: unknown, check: Check, item: Rule): unknown {
    const given: unknown[] = Array.isArray(value) ? value : typeof value === "string" ? value.split(",") : [value];
    const items = given.map((each) => respelled(each, item));
    return Array.isArray(value) || isRecord(value) || check(items) ? items : value;
}

/** The spelling of a map. `ruleOf` returns undefined for an entry that must stay as it is. */
export const mapOf =
    (ruleOf: (name: string) => Rule | undefined): Spelling =>
    (value) => {
        const entry = ([name, part]: [string, unknown]): [string, unknown] => {
            const rule = ruleOf(name);
            return [name, rule === undefined ? part : respelled(part, rule)];
        };
        return isRecord(value) ? Object.fromEntries(Object.entries(value).map(entry)) : undefined;
    };

/** The spelling of an object with known fields. */
export const fieldsOf = (fields: Record<string, Rule>): Spelling =>
    mapOf((name) => (Object.hasOwn(fields, name) ? fields[name] : undefined));
