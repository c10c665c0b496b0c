/** Splits work into lists of about equal duration. */

/** Longest first. Ties keep their order, so the result depends on neither the machine nor its locale. */
export function longestFirst<T>(items: T[], secondsOf: (item: T) => number): T[] {
    return [...items].sort((a, b) => secondsOf(b) - secondsOf(a));
}

/** Gives each item, longest first, to the list that has the least work so far. */
export function balance<T>(items: T[], count: number, secondsOf: (item: T) => number): T[][] {
    const lists = Array.from({ length: count }, () => ({ items: [] as T[], seconds: 0 }));
    for (const item of longestFirst(items, secondsOf)) {
        const list = lists.reduce((least, each) => (each.seconds < least.seconds ? each : least));
        list.items.push(item);
        list.seconds += secondsOf(item);
    }
    return lists.map((list) => list.items);
}
