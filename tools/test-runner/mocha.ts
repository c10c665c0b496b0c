/** mocha's command line, and which test files belong to what. */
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

/** The script tests that need no etcd and no API server: busybox, shellcheck and a sandbox are enough. */
export const functionTests = () => testsOf("shell");

/** The script tests that need etcd and the API server. */
export const scriptTests = () => testsOf("integration");

/** mocha over some files; a test that hangs fails after that many seconds. */
export function mocha(files: string[], seconds: number, grep: string | undefined): string[] {
    const options = [
        "--require",
        "tsx/cjs",
        "--reporter",
        path.join(__dirname, "reporter.cjs"),
        "--exit",
        "--forbid-only",
    ];
    // Whatever takes more than ten seconds, half of --slow, is shown with its time: they add up to the time of a run.
    const limits = ["--timeout", String(seconds * 1000), "--slow", "20000"];
    const strict = process.env.CI === "true" ? ["--forbid-pending"] : [];
    // It writes into a file that is shown as it grows.
    const colors = process.stdout.isTTY ? ["--color"] : [];
    return [MOCHA, ...options, ...limits, ...strict, ...colors, ...(grep ? ["--grep", grep] : []), ...files];
}
