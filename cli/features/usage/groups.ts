/** Divides sorted keys into groups that do not overlap. Keys and prefixes are in latin1. */
import type { KeyTable } from "./key-table";

export interface Group {
    /** The prefix, or the key of a group that has only one. */
    name: string;
    /** The rows of its keys in the table, sorted by key. */
    rows: Uint32Array;
}

/** More groups than this say little about the whole. */
const MANY_GROUPS = 100;

const SLASH = "/";
/** For keys such as `session:17`, which slashes do not group. */
const PUNCTUATION = "/:|.-_";

/** The group of `rows`, whose keys start with `prefix`. Its name is longer if they share more. */
export function groupOf(table: KeyTable, rows: Uint32Array, prefix: string, separators = SLASH): Group {
    const common = commonPrefix(table, rows);
    let length = common.length;
    while (rows.length > 1 && length > prefix.length && !separators.includes(common[length - 1]!)) {
        length--;
    }
    return { name: common.slice(0, length) || prefix, rows };
}

/** Divides the keys at the first separator after the part that they all share. */
export function divide(table: KeyTable, { rows }: Group): Iterable<Group> {
    return takeIfFew(divideAt(table, rows, SLASH)) ?? divideAt(table, rows, PUNCTUATION);
}

/** Undefined if there are more than `MANY_GROUPS`. */
export function takeIfFew(groups: Iterable<Group>): Group[] | undefined {
    const taken: Group[] = [];
    for (const group of groups) {
        if (taken.push(group) > MANY_GROUPS) {
            return undefined;
        }
    }
    return taken;
}

function* divideAt(table: KeyTable, rows: Uint32Array, separators: string): Generator<Group> {
    // A leading slash separates nothing.
    const start = Math.max(1, commonPrefix(table, rows).length);
    for (let first = 0, end = 1; first < rows.length; first = end++) {
        const key = table.keyOf(rows[first]!);
        let at = start;
        while (at < key.length && !separators.includes(key[at]!)) {
            at++;
        }
        const prefix = key.slice(0, at + 1);
        while (at < key.length && end < rows.length && table.keyOf(rows[end]!).startsWith(prefix)) {
            end++;
        }
        const own = rows.subarray(first, end);
        yield own.length === 1 ? { name: key, rows: own } : groupOf(table, own, prefix, separators);
    }
}

/** In a sorted list, all keys share what the first and the last one share. */
function commonPrefix(table: KeyTable, rows: Uint32Array): string {
    if (rows.length === 0) {
        return "";
    }
    const first = table.keyOf(rows[0]!);
    const last = table.keyOf(rows.at(-1)!);
    let length = 0;
    while (length < first.length && first[length] === last[length]) {
        length++;
    }
    return first.slice(0, length);
}
