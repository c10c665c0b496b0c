/** One lane of `npm test -- all`: it takes batches from the common queue until the queue is empty. */
import * as path from "path";

import { say } from "../../support/progress";
import type { Stopping } from "../processes";
import { readResultKey } from "../results/key";
import { Results } from "../results/store";
import type { Screen } from "../screen";
import { noteSeconds } from "../seconds";
import type { Session, Tier } from "../tier";
import { takeNext, type Batch, type SecondsOf } from "./batches";
import type { Report } from "./report";
import { emptyResult, failFile, runBatch, type Listener } from "./run-batch";

export interface Shared {
    root: string;
    queue: Batch[];
    secondsOf: SecondsOf;
    grep?: string;
    /** The directory for mocha's output. */
    logs: string;
    screen?: Screen;
    stopping: Stopping;
    report: Report;
}

export async function runLane(shared: Shared): Promise<void> {
    const { queue, secondsOf, grep, stopping, report } = shared;
    let open: { tier: Tier; session: Session } | undefined;
    const close = async (): Promise<void> => {
        const closing = open;
        open = undefined;
        await closing?.session
            .cleanUp?.()
            .catch((error: Error) => report.problem(`cleanup of ${closing.tier.name} failed: ${error.message}`));
    };
    try {
        for (let batch; !stopping.requested && (batch = takeNext(queue, open?.tier, secondsOf));) {
            if (open?.tier !== batch.tier) {
                await close();
                open = { tier: batch.tier, session: batch.tier.open({ grep, byName: false }) };
            }
            // A failed test may have left the cluster broken, which would fail the next file too.
            if (!(await runInSession(batch, open.session, shared))) {
                await close();
            }
        }
    } finally {
        await close();
    }
}

/** Returns whether nothing failed. */
async function runInSession({ tier, files }: Batch, session: Session, shared: Shared): Promise<boolean> {
    const { root, grep, logs, screen, stopping, report } = shared;
    const names = files.map((file) => path.relative(root, file));
    const unfinished = new Set(files);
    let clean = true;
    const readKey = (file: string): string => readResultKey(process.env, root)("file", [file]);
    const keys = new Map(files.map((file) => [file, readKey(file)]));
    const listener: Listener = {
        failed: (failure) => {
            clean = false;
            report.failure(failure);
        },
        ended: (result) => {
            const { file, passed, failed, skipped, milliseconds } = result;
            unfinished.delete(file);
            if (passed > 0 && failed + skipped === 0 && grep === undefined) {
                noteSeconds({ [path.relative(root, file)]: milliseconds });
                // After an edit during the run, neither the old nor the new version is known to pass.
                if (readKey(file) === keys.get(file)) {
                    new Results<number>(keys.get(file)).set("passed", passed);
                }
            }
            report.ended(result);
        },
    };
    try {
        say(`- starting ${names.join(", ")}`);
        const prepared = await stopping.unlessStopped(() => session.prepare(files));
        const log = path.join(logs, `${names[0]!.replace(/^tests\/|\.test\.ts$/g, "").replaceAll("/", "-")}.log`);
        await runBatch({ files, prepared, log, screen, stopping }, listener);
    } catch (error) {
        for (const file of stopping.requested ? [] : [...unfinished]) {
            failFile(listener, emptyResult(file), `setup of ${tier.name} failed`, (error as Error).message);
        }
    }
    return clean;
}
