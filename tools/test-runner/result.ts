/** The result of a test run. */

export interface Timed {
    title: string;
    milliseconds: number;
}

export interface Counts {
    passed: number;
    failed: number;
    skipped: number;
    /** Each failed test with the first line of its error, and each error outside the tests. */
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
    /** Why the run ended before this batch started. */
    notReached?: string;
    /** Whether it is the result of an earlier run. */
    isStored?: boolean;
}

export const NOTHING: Counts = { passed: 0, failed: 0, skipped: 0, failures: [], slowest: [], files: {} };

export const hasPassed = ({ passed, failed, skipped }: Counts): boolean => passed > 0 && failed + skipped === 0;

export function notReached(name: string, reason: string): Result {
    return { ...NOTHING, name, milliseconds: 0, notReached: reason };
}
