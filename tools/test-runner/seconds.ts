/** How long each test file takes, for balancing shards and lanes. tests/seconds.json holds the measurements. */
import * as fs from "fs";
import * as path from "path";

import { CHECKOUT } from "../support/paths";

const FILE = path.join(CHECKOUT, "tests/seconds.json");
const measured = (): Record<string, number> => JSON.parse(fs.readFileSync(FILE, "utf8")) as Record<string, number>;

/** Guesses for directories without any measurement, so that a first run does not start its long files last. */
const GUESSES: Record<string, number> = {
    "tests/chaos/faults": 900,
    "tests/e2e/availability": 600,
    "tests/e2e/upgrade": 600,
    "tests/e2e/drills": 400,
    "tests/e2e/examples": 400,
    "tests/e2e/tools": 300,
};
const DEFAULT_GUESS = 60;

/** Looks up seconds by absolute path. An unmeasured file gets the average of its directory. */
export function secondsOfFiles(): (file: string) => number {
    const known = measured();
    return (file) => {
        const name = path.relative(CHECKOUT, file);
        const directory = path.dirname(name);
        const others = Object.entries(known).filter(([other]) => path.dirname(other) === directory);
        const average = others.reduce((sum, [, seconds]) => sum + seconds, 0) / others.length;
        return known[name] ?? Math.ceil(average || (GUESSES[directory] ?? DEFAULT_GUESS));
    };
}

/** With `TEST_SECONDS=yes`, stores the durations of passed files (by path in the checkout) and drops deleted files. */
export function noteSeconds(milliseconds: Record<string, number>): void {
    if (process.env.TEST_SECONDS !== "yes") {
        return;
    }
    const seconds = Object.entries(milliseconds).map(([file, each]) => [file, Math.ceil(each / 1000)]);
    const all = Object.entries({ ...measured(), ...(Object.fromEntries(seconds) as Record<string, number>) });
    const kept = all.filter(([file]) => fs.existsSync(path.join(CHECKOUT, file))).sort(([a], [b]) => (a < b ? -1 : 1));
    fs.writeFileSync(FILE, `${JSON.stringify(Object.fromEntries(kept), undefined, 2)}\n`);
}
