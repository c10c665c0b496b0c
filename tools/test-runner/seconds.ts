/** How long each test file takes, so that the longest can start first. */
import * as fs from "fs";
import * as path from "path";

import { CHECKOUT } from "../support/paths";
import { hasPassed, type Result } from "./result";

const FILE = path.join(CHECKOUT, "tests/seconds.json");

/** The seconds by path in the checkout. */
export const readSeconds = (): Record<string, number> => JSON.parse(fs.readFileSync(FILE, "utf8"));

/** With `TEST_SECONDS=yes`, stores the durations of passed files and drops deleted files. */
export function noteSeconds(results: Result[]): void {
    if (process.env.TEST_SECONDS !== "yes") {
        return;
    }
    const seconds = readSeconds();
    for (const [file, milliseconds] of results.filter(hasPassed).flatMap(({ files }) => Object.entries(files))) {
        seconds[file] = Math.ceil(milliseconds / 1000);
    }
    const kept = Object.keys(seconds).filter((file) => fs.existsSync(path.join(CHECKOUT, file)));
    fs.writeFileSync(FILE, `${JSON.stringify(seconds, kept.sort(), 2)}\n`);
}
