/** Divides sorted keys into groups that do not overlap. Keys and prefixes are in latin1. */

export interface Group {
    /** The prefix, or the key of a group that has only one. */
    name: string;
    keys: string[];
}

/** More groups than this say little about the whole. */
const MANY_GROUPS = 100;

const SLASH = "/";
/** For keys such as `session:17`, which slashes do not group. */
const PUNCTUATION = "/:|.-_";

/** The group of all `keys`, which start with `prefix`. Its name is longer if they share more. */
export function groupOf(keys: string[], prefix: string, separators = SLASH): Group {
    if (keys.length <= 1) {
        return { name: keys[0] ?? prefix, keys };
    }
    let length = commonLength(keys);
    while (length > prefix.length && !separators.includes(keys[0]![length - 1]!)) {
        length--;
    }
    return { name: keys[0]!.slice(0, length), keys };
}

/** Divides the keys at the first separator after the part that they all share. */
export function divide({ keys }: Group): Iterable<Group> {
    return takeIfFew(divideAt(keys, SLASH)) ?? divideAt(keys, PUNCTUATION);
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

function* divideAt(keys: string[], separators: string): Generator<Group> {
    // A leading slash separates nothing.
    const start = Math.max(1, commonLength(keys));
    for (let first = 0, end = 1; first < keys.length; first = end++) {
        const key = keys[first]!;
        let at = start;
        while (at < key.length && !separators.includes(key[at]!)) {
            at++;
        }
        const prefix = key.slice(0, at + 1);
        while (at < key.length && keys[end]?.startsWith(prefix)) {
            end++;
        }
        yield groupOf(keys.slice(first, end), prefix, separators);
    }
}

/** In a sorted list, all keys share what the first and the last one share. */
function commonLength(keys: string[]): number {
    const first = keys[0] ?? "";
    const last = keys.at(-1) ?? "";
    let length = 0;
    while (length < first.length && first[length] === last[length]) {
        length++;
    }
    return length;
}
