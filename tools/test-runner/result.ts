/** The result of a test run. */

export interface Timed {
    title: string;
    milliseconds: number;
}

export interface Counts {
    passed: number;
    failed: number;
    skipped: number;
    /** Each failed test, with the first line of its error. */
    failures: string[];
    /** The tests that took longest. */
    slowest: Timed[];
    /** How long the tests of each file took, milliseconds. */
    files: Record<string, number>;
}

export interface Result extends Counts {
    name: string;
    /** The duration, including setup and cleanup. */
    milliseconds: number;
    /** Why this machine cannot run it. */
    unavailable?: string;
    /** Why the run ended before this tier started. */
    notReached?: string;
    /** An error outside the tests. It counts as a failure. */
    problem?: string;
}

export const NOTHING: Counts = { passed: 0, failed: 0, skipped: 0, failures: [], slowest: [], files: {} };

export function sumOf(all: Counts[]): Counts {
    const total = (key: "passed" | "failed" | "skipped") => all.reduce((sum, counts) => sum + counts[key], 0);
    return {
        ...{ passed: total("passed"), failed: total("failed"), skipped: total("skipped") },
        failures: all.flatMap(({ failures }) => failures),
        slowest: all.flatMap(({ slowest }) => slowest),
        files: Object.assign({}, ...all.map(({ files }) => files)) as Counts["files"],
    };
}
