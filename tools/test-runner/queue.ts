/** Runs batches of tests one after the other, including their setup and cleanup. */
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { CHECKOUT } from "../support/paths";
import { say } from "../support/progress";
import type { Stopping } from "./processes";
import { NOTHING, notReached, type Counts, type Result } from "./result";
import type { Screen } from "./screen";
import { describeResult } from "./summary";
import type { Batch, Prepared, Request, Session } from "./tier";

export interface Run extends Request {
    screen: Screen;
    stopping: Stopping;
    /** Called as soon as a batch has run. */
    onResult?(batch: Batch, result: Result): void;
}

/**
 * Takes batches from `queue`, which other lanes may share, until it is empty. Consecutive batches of a tier share a session, and so
 * a cluster, unless a failed test may have broken it. Errors become part of the results, so that the other batches still run.
 */
export async function runQueue(queue: Batch[], run: Run): Promise<Result[]> {
    const results: Result[] = [];
    while (queue.length > 0) {
        const { tier } = queue[0]!;
        const session = tier.open(run);
        let result: Result;
        do {
            result = await runBatch(queue.shift()!, session, run);
            results.push(result);
        } while (result.failed === 0 && queue[0]?.tier === tier);
        await session.cleanUp?.().catch((error: Error) => addFailure(result, error.message));
    }
    return results;
}

function addFailure(result: Result, message: string): void {
    result.failed++;
    result.failures = [...result.failures, message];
}

async function runBatch(batch: Batch, session: Session, run: Run): Promise<Result> {
    const { name, tier } = batch;
    if (run.stopping.requested) {
        return notReached(name, "the run was stopped");
    }
    const start = Date.now();
    const result: Result = { ...NOTHING, name, milliseconds: 0, unavailable: tier.unavailable() };
    if (result.unavailable) {
        return result;
    }
    const files = batch.files?.filter((file) => fs.existsSync(file));
    const missing = batch.files?.filter((file) => !fs.existsSync(file)) ?? [];
    // Without files there is nothing to start a cluster for. The summary counts an empty batch as a failure.
    if (files?.length !== 0) {
        say(`- ${name}: begins`);
        try {
            const prepared = await run.stopping.unlessStopped(() => session.prepare(files ?? []));
            Object.assign(result, await runProcess(name, prepared, run));
        } catch (error) {
            addFailure(result, (error as Error).message);
        }
    }
    // mocha would only warn, and a renamed file would drop out of the run unnoticed.
    missing.forEach((file) => addFailure(result, `a test file is missing: ${path.relative(CHECKOUT, file)}`));
    result.milliseconds = Date.now() - start;
    run.onResult?.(batch, result);
    say(`- ${name}: ${describeResult(result)}`);
    return result;
}

async function runProcess(title: string, prepared: Prepared, { screen, stopping }: Run): Promise<Counts> {
    const directory = fs.mkdtempSync(path.join(os.tmpdir(), "etcd-tests-"));
    const countsFile = path.join(directory, "counts.json");
    const printed = path.join(directory, "printed");
    const output = fs.openSync(printed, "w");
    screen.opened(title, printed);
    const begun = Date.now();
    try {
        const env = { ...prepared.env, TEST_COUNTS: countsFile };
        const status = await stopping.start(prepared.argv, { cwd: CHECKOUT, env, output }).ended;
        if (prepared.isOneTest) {
            return asOneTest(title, status === 0, Date.now() - begun);
        }
        const counts = read(countsFile);
        // A run that aborted, or exited with an error but no failed test, counts as one failure.
        const failures = [`mocha exited with status ${status}`];
        return status !== 0 && counts.failed === 0 ? { ...counts, failed: 1, failures } : counts;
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
