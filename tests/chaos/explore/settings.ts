/** What a run is to do: told by environment variables, which the command sets. Without them it is the sample. */
import * as fs from "fs";

import { parse, type Sequence } from "./sequence";

export interface Settings {
    /** The first of the seeds, which are consecutive. */
    seed: number;
    /** Those of them that are left out, because they have run. */
    done: number[];
    /** How many, or for how many minutes. */
    count: number;
    minutes: number;
    /** How many sequences side by side. */
    jobs: number;
    /** Minutes that the shortening of each failing sequence may take. */
    shrinkMinutes: number;
    /** These, instead of those that seeds make. */
    sequences?: Sequence[];
    /** The number of a fault, or `all`: mendings to take back, instead of what seeds make. */
    reverted?: string;
    /** Where the report on each sequence and the resume state are saved. Without it, nothing is saved. */
    directory?: string;
    /** Whether the results count towards later runs on the same scripts. */
    isResumable: boolean;
    isSample: boolean;
}

/**
 * Seeds that `npm test` takes. Chosen for what their sequences are about (pods, disks, the marker, recoveries), and because they are over
 * soon.
 */
export const SAMPLE = { seed: 1, count: 1 };

export function settingsOf(env: NodeJS.ProcessEnv): Settings {
    const value = (name: string) => env[`EXPLORE_${name}`] || undefined;
    const asked = ["SEED", "COUNT", "MINUTES", "SEQUENCE", "REVERTED"].some((name) => value(name) !== undefined);
    const number = (name: string, otherwise: number) => {
        const found = Number(value(name) ?? otherwise);
        if (Number.isNaN(found) || found < 0) {
            throw new Error(`${name.toLowerCase()}: a number is wanted, not "${value(name)}"`);
        }
        return found;
    };
    const minutes = number("MINUTES", Infinity);
    const file = value("SEQUENCE");
    const sequences = file === undefined ? undefined : parse(fs.readFileSync(file, "utf8"));
    return {
        seed: number("SEED", SAMPLE.seed),
        done: value("DONE")?.split(",").map(Number) ?? [],
        count: sequences?.length ?? number("COUNT", !asked ? SAMPLE.count : minutes < Infinity ? Infinity : 1),
        minutes,
        jobs: number("JOBS", 2),
        shrinkMinutes: number("SHRINK", asked ? 10 : 0),
        sequences,
        reverted: value("REVERTED"),
        directory: value("DIRECTORY"),
        isResumable: value("RESUMABLE") === "yes",
        isSample: !asked,
    };
}

/** One after the other. */
export function* seedsToRun({ seed, count, done }: Pick<Settings, "seed" | "count" | "done">): Generator<number> {
    for (let next = seed, left = count; left > 0; next++) {
        if (!done.includes(next)) {
            left--;
            yield next;
        }
    }
}
