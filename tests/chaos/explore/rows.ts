/** docs/exploration.json: what came of each sequence, a row each, kept in the repository so that a run goes on where the last one stopped. */
import * as fs from "fs";
import * as path from "path";

import type { Violation } from "./violation";

export const DOCS = path.join(__dirname, "../../../docs");
const FILE = path.join(DOCS, "exploration.json");

export interface Row {
    seed: number;
    /** What the scripts were that it ran: by scripts-hash.ts, or the commit of older ones; and the checkout that made and judged it. */
    scripts: string;
    commit: string;
    size: number;
    /** The names of those that were taken, in order. */
    actions: string[];
    seconds: number;
    acknowledged: number;
    violations: Violation[];
    /** Why the cluster needed a person in the end, by design. */
    excused?: string;
    /** What is left of a failing sequence, printed. */
    shortest?: string;
}

/** A mending that was taken back alone, and what the judge said of it. */
export interface TakenBack {
    fault: number;
    again: string;
    scripts: string;
    commit: string;
    violations: Violation[];
}

export interface Kept {
    sequences: Row[];
    reverted: TakenBack[];
}

export function read(file = FILE): Kept {
    return fs.existsSync(file) ? (JSON.parse(fs.readFileSync(file, "utf8")) as Kept) : { sequences: [], reverted: [] };
}

/** The seeds that have run on these scripts. A run that was stopped leaves gaps, and of all sequences the long ones lie there. */
export function seedsOf(scripts: string, { sequences } = read()): number[] {
    return sequences.filter((row) => row.scripts === scripts).map(({ seed }) => seed);
}

/** One line a row, so that two runs of different seeds merge. */
export function write({ sequences, reverted }: Kept, file = FILE): void {
    const lines = (rows: object[]) => rows.map((row) => `\n${JSON.stringify(row)}`).join(",");
    fs.writeFileSync(file, `{"sequences":[${lines(sequences)}\n],"reverted":[${lines(reverted)}\n]}\n`);
}
