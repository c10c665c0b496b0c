/** Finds the name that a user probably meant. */
import { folded } from "./scalar-spelling";

/** The name that differs only in case and separators, or by a typo. */
export function closest(given: string, names: readonly string[]): string | undefined {
    const wanted = folded(given);
    const maxDistance = wanted.length < 4 ? 0 : wanted.length < 8 ? 1 : 2;
    return names
        .filter((name) => Math.abs(folded(name).length - wanted.length) <= maxDistance)
        .map((name) => ({ name, distance: distanceBetween(wanted, folded(name)) }))
        .filter(({ distance }) => distance <= maxDistance)
        .sort((a, b) => a.distance - b.distance)[0]?.name;
}

/** Ends a sentence that says that a name is unknown. */
export const didYouMean = (name: string | undefined): string => (name === undefined ? "." : `: did you mean ${name}?`);

/** The number of insertions, deletions, substitutions and swaps of neighbors (optimal string alignment). */
function distanceBetween(a: string, b: string): number {
    const rows = [Array.from({ length: b.length + 1 }, (_, j) => j)];
    for (let i = 1; i <= a.length; i++) {
        const above = rows[i - 1]!;
        const row = [i];
        for (let j = 1; j <= b.length; j++) {
            const isSwap = i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1];
            const substitution = above[j - 1]! + (a[i - 1] === b[j - 1] ? 0 : 1);
            row[j] = Math.min(
                above[j]! + 1,
                row[j - 1]! + 1,
                substitution,
                isSwap ? rows[i - 2]![j - 2]! + 1 : Infinity,
            );
        }
        rows.push(row);
    }
    return rows[a.length]![b.length]!;
}
