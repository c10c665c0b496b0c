/** The output of `npm test -- all`: a line per file, each failure at once, and the totals. */
import * as path from "path";

import { duration, say } from "../../support/progress";
import type { Failure, FileResult } from "./run-batch";

export class Report {
    private readonly begun = Date.now();
    private readonly failures: string[] = [];
    private passed = 0;
    private passedEarlier = 0;
    private failed = 0;
    private done = 0;

    /** `total`: the number of selected files. `filtered`: with --grep, a file in which no test runs is not a failure. */
    constructor(
        private readonly root: string,
        private readonly total: number,
        private readonly filtered: boolean,
    ) {}

    alreadyPassed(file: string, tests: number): void {
        this.passed += tests;
        this.passedEarlier += tests;
        this.line("skipped", file, "passed in an earlier run with the same inputs");
    }

    unavailable(file: string, reason: string): void {
        const strict = process.env.CI === "true";
        if (strict) {
            this.problem(`${path.relative(this.root, file)} cannot run here: ${reason}`);
        }
        this.line(strict ? "FAILED" : "not run", file, reason);
    }

    failure({ file, title, summary, detail }: Failure): void {
        const name = path.relative(this.root, file);
        this.failures.push(`${name}: ${summary}`);
        say(`\nFailure in ${name}: ${title}\n${detail.replace(/^/gm, "    ")}\n`);
    }

    ended({ file, passed, failed, skipped, milliseconds }: FileResult): void {
        this.passed += passed;
        this.failed += failed;
        const empty = passed + failed + skipped === 0;
        if (empty && !this.filtered) {
            this.problem(`${path.relative(this.root, file)} ran no tests`);
        }
        const verdict = failed > 0 || (empty && !this.filtered) ? "FAILED" : passed > 0 ? "passed" : "not run";
        const counts = `${passed} passed, ${failed} failed${skipped > 0 ? `, ${skipped} SKIPPED` : ""}`;
        this.line(verdict, file, `${Math.round(milliseconds / 1000)} s, ${counts}`);
    }

    /** A failure that is not a test's. */
    problem(message: string): void {
        this.failed++;
        this.failures.push(message);
    }

    /** Prints the totals and returns the exit status. */
    finish(): number {
        const unfinished = this.total - this.done;
        if (this.filtered && unfinished === 0 && this.passed + this.failed === 0) {
            this.problem("no test matches --grep");
        }
        say(`\n${this.done} of ${this.total} files in ${duration(Date.now() - this.begun)}.`);
        this.failures.forEach((failure) => say(`  ${failure}`));
        if (this.passedEarlier > 0) {
            say(`${this.passedEarlier} of the passed tests are from earlier runs. --fresh runs them again.`);
        }
        if (unfinished > 0) {
            say("The run was stopped. Run the command again, without --fresh, to resume it.");
        }
        process.stdout.write(`${this.passed} passed, ${this.failed} failed\n`);
        return this.failed === 0 && unfinished === 0 ? 0 : 1;
    }

    private line(verdict: string, file: string, detail: string): void {
        say(`[${++this.done}/${this.total}] ${verdict.padEnd(7)} ${path.relative(this.root, file)} (${detail})`);
    }
}
