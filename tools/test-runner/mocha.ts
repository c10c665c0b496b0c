/** Builds mocha's command line and finds the test files. */
import * as path from "path";

import { CHECKOUT } from "../support/paths";
import { sourceFiles } from "./source-files";

const MOCHA = path.join(CHECKOUT, "node_modules/.bin/mocha");

/** The test files below some directories of tests/, as absolute paths. */
export function testsOf(...directories: string[]): string[] {
    const files = directories.flatMap((directory) => sourceFiles(CHECKOUT, path.join("tests", directory)));
    return files
        .filter((file) => file.endsWith(".test.ts"))
        .map((file) => path.join(CHECKOUT, file))
        .sort();
}

/** The mocha command for `files`. `seconds` is the timeout of each test. */
export function mocha(files: string[], seconds: number, grep: string | undefined): string[] {
    const options = [
        "--require",
        "tsx/cjs",
        "--reporter",
        path.join(__dirname, "reporter.cjs"),
        "--exit",
        "--forbid-only",
    ];
    // mocha prints the duration of tests that take more than half of --slow. Those dominate the time of a run.
    const limits = ["--timeout", String(seconds * 1000), "--slow", "20000"];
    const strict = process.env.CI === "true" ? ["--forbid-pending"] : [];
    // mocha writes to a file, so it cannot detect the terminal itself.
    const colors = process.stdout.isTTY ? ["--color"] : [];
    return [MOCHA, ...options, ...limits, ...strict, ...colors, ...(grep ? ["--grep", grep] : []), ...files];
}
