/** Reads explained.yaml, which lists the mutants that no test can detect and why, and checks it against the scripts. */
import * as fs from "fs";
import * as path from "path";

import { parse } from "yaml";

import type { Mutant } from "./mutants";

export interface Explanation {
    id: string;
    /** The guard's source line, so that the explanation becomes stale when the line changes. */
    line: string;
    why: string;
}

const FILE = path.join(__dirname, "explained.yaml");

export const explanations = () => (parse(fs.readFileSync(FILE, "utf8")) ?? []) as Explanation[];

/** The IDs of entries that match no mutant. */
export function stale(entries: Explanation[], mutants: Mutant[]): string[] {
    const lines = new Map(mutants.map(({ id, guard }) => [id, guard.source]));
    return entries.filter(({ id, line }) => lines.get(id) !== line).map(({ id }) => id);
}
