/** Finds the name that a user probably meant. */
import editDistance from "damerau-levenshtein";

import { folded } from "./scalar-spelling";

/** The name that differs only in case and separators, or by a typo. */
export function closest(given: string, names: readonly string[]): string | undefined {
    const wanted = folded(given);
    const maxDistance = wanted.length < 4 ? 0 : wanted.length < 8 ? 1 : 2;
    return names
        .filter((name) => Math.abs(folded(name).length - wanted.length) <= maxDistance)
        .map((name) => ({ name, distance: editDistance(wanted, folded(name)).steps }))
        .filter(({ distance }) => distance <= maxDistance)
        .sort((a, b) => a.distance - b.distance)[0]?.name;
}

/** Ends a sentence that says that a name is unknown. */
export const didYouMean = (name: string | undefined): string => (name === undefined ? "." : `: did you mean ${name}?`);
