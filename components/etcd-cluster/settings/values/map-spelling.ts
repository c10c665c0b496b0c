/** Spellings of the maps that several settings take. */
import { isLabelValue } from "./checks";
import { mapOf } from "./respell";
import { exactText } from "./scalar-spelling";

export const labels = mapOf(() => ({ check: isLabelValue }));

/** The spelling of annotations, in whose values every character counts. */
export const annotations = mapOf(() => ({ check: (value) => typeof value === "string", onlySpelling: exactText }));
