/** Reports the invalid entries of a map or a list, so that an error need not repeat the whole setting. */
import { isOutputOrPromise } from "../../util/unresolved";
import { isRecord, NO_VALUE, type Check } from "./checks";
import type { Problem } from "./problem";

/** The problems of a value that fails `check`. If no single entry is at fault, as in a list that is too long, the problem is the whole value. */
export function entryProblems(key: string, value: unknown, check: Check, allowed: string): Problem[] {
    const problems = Array.isArray(value) ? itemProblems(key, value, check, allowed) : mapProblems(key, value, check);
    return problems.length > 0 ? problems : [{ key, value, allowed }];
}

function mapProblems(path: string, map: unknown, { entryFix }: Check): Problem[] {
    return Object.entries(isRecord(map) ? map : {}).flatMap(([name, value]) => {
        const fix = entryFix?.(name, value);
        return fix === undefined ? [] : [{ key: `${path}.${name}`, value, fix }];
    });
}

function itemProblems(path: string, items: unknown[], check: Check, allowed: string): Problem[] {
    const { item: isItem } = check;
    if (isItem === undefined) {
        return [];
    }
    return items.flatMap((value, index): Problem[] => {
        const key = `${path}.${index}`;
        if (!isItem(value)) {
            return [
                { key, value, fix: value === null ? NO_VALUE : `This item is invalid. The setting takes ${allowed}.` },
            ];
        }
        // Some lists accept repeated items. The others report only the first repeat of each.
        const isRefusedRepeat = index === items.indexOf(value, items.indexOf(value) + 1) && !check([value, value]);
        return isRefusedRepeat ? [{ key, value, fix: "The list has this item already. Remove one of them." }] : [];
    });
}

/** The entries without a value, which YAML reads as null, down to `depth` levels. */
export function emptyEntries(key: string, value: unknown, depth: number): Problem[] {
    if (value === null) {
        return [{ key, value, fix: NO_VALUE }];
    }
    return typeof value === "object" && !isOutputOrPromise(value) && depth > 0
        ? Object.entries(value).flatMap(([name, part]) => emptyEntries(`${key}.${name}`, part, depth - 1))
        : [];
}
