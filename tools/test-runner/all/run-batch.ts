/** Runs one mocha process and reports each failure and the end of each file while the process is still running. */
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { CHECKOUT } from "../../support/paths";
import type { Stopping } from "../processes";
import type { Screen } from "../screen";
import type { Prepared } from "../tier";

const POLL_MS = 200;
const LOG_TAIL_LINES = 60;

export interface Failure {
    file: string;
    title: string;
    /** The title and the first line of the error. */
    summary: string;
    detail: string;
}

export interface FileResult {
    file: string;
    passed: number;
    failed: number;
    skipped: number;
    milliseconds: number;
}

/** A line that reporter.cjs writes. `last` marks the final file of the process. */
type Event = ({ kind: "failure" } & Failure) | ({ kind: "file"; last: boolean } & FileResult);

export interface Listener {
    failed(failure: Failure): void;
    ended(result: FileResult): void;
}

export interface BatchRun {
    files: string[];
    prepared: Prepared;
    /** The file that gets the output of the process. */
    log: string;
    /** Also shows that output as it is written. */
    screen?: Screen;
    stopping: Stopping;
}

/** Reports a file as failed for a reason that is not one of its tests. */
export function failFile(listener: Listener, result: FileResult, title: string, detail: string): void {
    listener.failed({ file: result.file, title, summary: title, detail });
    listener.ended({ ...result, failed: result.failed + 1 });
}

export const emptyResult = (file: string): FileResult => ({ file, passed: 0, failed: 0, skipped: 0, milliseconds: 0 });

/** Every file gets exactly one `ended` call, unless the run is stopped first. */
export async function runBatch(run: BatchRun, listener: Listener): Promise<void> {
    // mocha reports real paths.
    const unfinished = new Map(run.files.map((file) => [fs.realpathSync(file), file]));
    let last: FileResult | undefined;
    let failures = 0;
    let since = Date.now();
    const status = await runWithEvents(run, (event) => {
        const file = unfinished.get(event.file) ?? run.files[0]!;
        if (event.kind === "failure") {
            failures++;
            listener.failed({ ...event, file });
        } else if (unfinished.delete(event.file)) {
            since = Date.now();
            if (event.last) {
                // Its result also depends on the exit status.
                last = { ...event, file };
            } else {
                listener.ended({ ...event, file });
            }
        }
    });
    const title = `mocha exited with status ${status}`;
    const tail = (): string => fs.readFileSync(run.log, "utf8").trimEnd().split("\n").slice(-LOG_TAIL_LINES).join("\n");
    if (last && (status === 0 || failures > 0)) {
        listener.ended(last);
    } else if (last && !run.stopping.requested) {
        failFile(listener, last, title, tail());
    }
    for (const file of run.stopping.requested ? [] : unfinished.values()) {
        const result = { ...emptyResult(file), milliseconds: Date.now() - since };
        since = Date.now();
        if (status === 0) {
            listener.ended(result);
        } else {
            failFile(listener, result, `${title} before this file finished`, tail());
        }
    }
}

/** Returns the exit status. */
async function runWithEvents(run: BatchRun, onEvent: (event: Event) => void): Promise<number> {
    const { prepared, log, screen, stopping } = run;
    const directory = fs.mkdtempSync(path.join(os.tmpdir(), "etcd-tests-"));
    const events = path.join(directory, "events.jsonl");
    fs.writeFileSync(events, "");
    let handled = 0;
    const poll = (): void => {
        // What follows the last newline is still being written.
        const lines = fs.readFileSync(events, "utf8").split("\n").slice(handled, -1);
        handled += lines.length;
        lines.forEach((line) => onEvent(JSON.parse(line) as Event));
    };
    fs.mkdirSync(path.dirname(log), { recursive: true });
    const output = fs.openSync(log, "w");
    const title = path.basename(log, ".log");
    screen?.opened(title, log);
    const timer = setInterval(poll, POLL_MS);
    try {
        const env = { ...prepared.env, TEST_COUNTS: path.join(directory, "counts.json"), TEST_EVENTS: events };
        return await stopping.start(prepared.argv, { cwd: CHECKOUT, env, output }).ended;
    } finally {
        clearInterval(timer);
        fs.closeSync(output);
        screen?.closed(title);
        poll();
        fs.rmSync(directory, { recursive: true, force: true });
    }
}
