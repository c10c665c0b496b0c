/** The settings of a run, from environment variables that tools/cli/explore.ts sets. Without them, the sample runs. */
import * as fs from "fs";

import type { Row } from "./report";
import { parse, type Sequence } from "./sequence";

export interface Settings {
    /** The first of the seeds, which are consecutive. */
    seed: number;
    /** Whether to skip the seeds that have passed in an earlier run. */
    resumes: boolean;
    /** The limits of the run: a number of sequences, and minutes. */
    count: number;
    minutes: number;
    /** How many sequences run in parallel. */
    jobs: number;
    /** The time limit for shrinking each failing sequence. */
    shrinkMinutes: number;
    /** Sequences to run instead of generated ones. */
    sequences?: Sequence[];
    /** A fault number or `all`: the fixes to revert, instead of running generated sequences. */
    reverted?: string;
    isSample: boolean;
}

/** The seeds that `npm test` runs. They are quick and cover pods, disks, the cluster state and recoveries. */
export const SAMPLE = { seed: 1, count: 1 };

export function settingsOf(env: NodeJS.ProcessEnv): Settings {
    const value = (name: string) => env[`EXPLORE_${name}`] || undefined;
    const asked = ["SEED", "COUNT", "MINUTES", "SEQUENCE", "REVERTED"].some((name) => value(name) !== undefined);
    const number = (name: string, otherwise: number) => {
        const found = Number(value(name) ?? otherwise);
        if (Number.isNaN(found) || found < 0) {
            throw new Error(`${name.toLowerCase()}: expected a number, got "${value(name)}"`);
        }
        return found;
    };
    const minutes = number("MINUTES", Infinity);
    const file = value("SEQUENCE");
    const sequences = file === undefined ? undefined : parse(fs.readFileSync(file, "utf8"));
    return {
        seed: number("SEED", SAMPLE.seed),
        resumes: value("RESUME") === "yes",
        count: sequences?.length ?? number("COUNT", !asked ? SAMPLE.count : minutes < Infinity ? Infinity : 1),
        minutes,
        jobs: number("JOBS", 2),
        shrinkMinutes: number("SHRINK", asked ? 10 : 0),
        sequences,
        reverted: value("REVERTED"),
        isSample: !asked,
    };
}

/** Yields `count` seeds in ascending order and skips the finished ones. */
export function* seedsToRun({ seed, count, resumes }: Settings, earlier: Row[]): Generator<number> {
    const done = earlier.filter(({ violations }) => resumes && violations.length === 0).map((row) => row.seed);
    for (let next = seed, left = count; left > 0; next++) {
        if (!done.includes(next)) {
            left--;
            yield next;
        }
    }
}
