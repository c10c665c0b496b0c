/** Prints the summary of a run: a table of the batches, the failures, the slowest tests, and the totals. */
import { say } from "../support/progress";
import type { Result } from "./result";

const SLOWEST = 10;

/**
 * Counts the failures of a run. With CI=true, anything skipped or unavailable is a failure. So is a tier in which no
 * test ran, unless a filter (`chosen`) selected tests of other tiers.
 */
export function failedOf(results: Result[], chosen = false): number {
    const ran = results.some(({ passed, failed }) => passed + failed > 0);
    return results.reduce(
        (sum, result) => sum + result.failed + (isStrict(result) || isEmpty(result, chosen && ran) ? 1 : 0),
        0,
    );
}

const isStrict = ({ unavailable, skipped }: Result) =>
    process.env.CI === "true" && (unavailable !== undefined || skipped > 0);

const isEmpty = ({ unavailable, notReached, passed, failed }: Result, allowed: boolean) =>
    !allowed && !unavailable && !notReached && passed + failed === 0;

/** Prints the summary and returns the exit status. `chosen` means that the tests were filtered by name. */
export function summarize(results: Result[], milliseconds: number, chosen: boolean): number {
    const failed = failedOf(results, chosen);
    const passed = results.reduce((sum, result) => sum + result.passed, 0);
    const width = Math.max(...results.map(({ name }) => name.length));
    const row = (name: string, text: string) => say(`${name.padEnd(width)}  ${text}`);
    say("");
    for (const result of results) {
        row(result.name, describeResult(result) + (isEmpty(result, chosen) ? " (nothing ran: a failure)" : ""));
        result.failures.forEach((failure) => row("", failure));
    }
    row("all", counted(passed, failed, milliseconds));
    const slowest = results
        .flatMap(({ name, slowest }) => slowest.map((each) => ({ name, ...each })))
        .sort((a, b) => b.milliseconds - a.milliseconds);
    say("\nthe slowest");
    slowest.slice(0, SLOWEST).forEach(({ name, title, milliseconds }) => {
        say(`${seconds(milliseconds)}  ${name}: ${title}`);
    });
    const [reason] = results.flatMap(({ notReached }) => notReached ?? []);
    say(reason ? `\nSome tests did not start: ${reason}.` : "");
    process.stdout.write(`${passed} passed, ${failed} failed\n`);
    return failed === 0 && !reason ? 0 : 1;
}

export function describeResult(result: Result): string {
    const { unavailable, notReached, isStored, passed, failed, skipped, milliseconds } = result;
    if (unavailable || notReached) {
        return `did not run: ${unavailable ?? notReached}`;
    }
    if (isStored) {
        return `${passed} passed in an earlier run; --fresh runs them again`;
    }
    return `${counted(passed, failed, milliseconds)}${skipped > 0 ? `, ${skipped} SKIPPED` : ""}`;
}

const counted = (passed: number, failed: number, milliseconds: number) =>
    `${`${passed} passed, ${failed} failed`.padEnd(24)} ${seconds(milliseconds)}`;

const seconds = (milliseconds: number) => `${String(Math.round(milliseconds / 1000)).padStart(5)} s`;
