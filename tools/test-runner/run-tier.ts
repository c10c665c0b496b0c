/** Runs one tier, including its setup and cleanup. */
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { CHECKOUT } from "../support/paths";
import { say } from "../support/progress";
import { balance } from "./balance";
import type { Stopping } from "./processes";
import { NOTHING, sumOf, type Counts, type Result } from "./result";
import type { Screen } from "./screen";
import { secondsOfFiles } from "./seconds";
import type { Prepared, Session, Tier } from "./tier";

export interface Run {
    screen: Screen;
    stopping: Stopping;
    grep?: string;
    /** Whether the tiers were named on the command line. */
    byName: boolean;
}

/**
 * Errors before, during or after the tests become part of the result, so that other tiers still run and the totals are
 * printed.
 */
export async function runTier(tier: Tier, run: Run): Promise<Result> {
    const start = Date.now();
    const result: Result = { ...NOTHING, name: tier.name, milliseconds: 0 };
    const reason = tier.unavailable();
    if (reason) {
        return { ...result, unavailable: reason };
    }
    const fail = (error: Error) => {
        result.failed++;
        result.problem = [result.problem, error.message].filter(Boolean).join("; ");
    };
    const listed = tier.files?.();
    const files = listed?.filter((file) => fs.existsSync(file));
    const missing = listed?.filter((file) => !files!.includes(file)).map((file) => path.relative(CHECKOUT, file)) ?? [];
    const session = tier.open({ grep: run.grep, byName: run.byName });
    // Without files there is nothing to start a cluster for. The summary counts an empty tier as a failure.
    if (files?.length !== 0) {
        await runSession(tier, files, session, run)
            .then((counts) => Object.assign(result, counts))
            .catch(fail);
    }
    if (missing.length > 0) {
        // mocha would only warn, and a renamed file would drop out of the run unnoticed.
        fail(new Error(`test files are missing: ${missing.join(", ")}`));
    }
    await session.cleanUp?.().catch(fail);
    return { ...result, milliseconds: Date.now() - start };
}

async function runSession(tier: Tier, files: string[] | undefined, session: Session, run: Run): Promise<Counts> {
    const { screen, stopping } = run;
    say(`- ${tier.name}: begins`);
    const shares = files ? balance(files, Math.min(tier.processes ?? 1, files.length), secondsOfFiles()) : [[]];
    const runs = await stopping.unlessStopped(() => Promise.all(shares.map((share) => session.prepare(share.sort()))));
    const titles = runs.map((_, index) => `${tier.name}${runs.length > 1 ? `, ${index + 1} of ${runs.length}` : ""}`);
    const counts = await Promise.all(runs.map((each, index) => runOne(titles[index]!, each, screen, stopping)));
    return sumOf(counts);
}

async function runOne(title: string, prepared: Prepared, screen: Screen, stopping: Stopping): Promise<Counts> {
    const directory = fs.mkdtempSync(path.join(os.tmpdir(), "etcd-tests-"));
    const [file, printed] = [path.join(directory, "counts.json"), path.join(directory, "printed")];
    const output = fs.openSync(printed, "w");
    screen.opened(title, printed);
    const begun = Date.now();
    try {
        const env = { ...prepared.env, TEST_COUNTS: file, TEST_EVENTS: undefined };
        const status = await stopping.start(prepared.argv, { cwd: CHECKOUT, env, output }).ended;
        if (prepared.isOneTest) {
            return asOneTest(title, status === 0, Date.now() - begun);
        }
        const counts = read(file);
        // A run that aborted, or exited with an error but no failed test, counts as one failure.
        return status !== 0 && counts.failed === 0 ? { ...counts, failed: 1 } : counts;
    } finally {
        fs.closeSync(output);
        screen.closed(title);
        fs.rmSync(directory, { recursive: true, force: true });
    }
}

function asOneTest(title: string, passed: boolean, milliseconds: number): Counts {
    return { ...NOTHING, passed: passed ? 1 : 0, failed: passed ? 0 : 1, slowest: [{ title, milliseconds }] };
}

/** The reporter's counts, or zeros if the run aborted. */
function read(file: string): Counts {
    return fs.existsSync(file) ? { ...NOTHING, ...(JSON.parse(fs.readFileSync(file, "utf8")) as Counts) } : NOTHING;
}
