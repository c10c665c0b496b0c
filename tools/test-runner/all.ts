/** `npm test -- all`: runs test files side by side, and skips those that have passed with the same inputs. */
import * as os from "os";
import * as path from "path";

import { CHECKOUT } from "../support/paths";
import { PLAN } from "./plan";
import { Stopping } from "./processes";
import { runQueue, type Run } from "./queue";
import { hasPassed, type Result } from "./result";
import { readResultKey } from "./results/key";
import { Results } from "./results/store";
import { Screen } from "./screen";
import { noteSeconds } from "./seconds";
import { selectBatches } from "./selection";
import { summarize } from "./summary";
import type { Batch, Plan } from "./tier";

/** A cluster test keeps about one core busy. With more lanes than cores, polling takes the CPU and the run gets slower. */
const DEFAULT_JOBS = Math.min(3, os.availableParallelism());

export interface Options {
    /** Parts of paths. */
    file?: string[];
    jobs?: number;
    grep?: string;
    fresh?: boolean;
    list?: boolean;
}

/** Returns the exit status. */
export async function runAllTests(options: Options, plan: Plan = PLAN, root: string = CHECKOUT): Promise<number> {
    const { jobs = DEFAULT_JOBS, grep } = options;
    const batches = selectBatches(plan, root, options.file);
    if (options.list) {
        batches.flatMap(({ files }) => files).forEach((file) => console.log(path.relative(root, file)));
        return 0;
    }
    const begun = Date.now();
    const key = readResultKey(process.env, root);
    const keys = new Map<Batch, string>(batches.map((batch) => [batch, key("files", batch.files)]));
    const storeOf = (batch: Batch) => new Results<Result>(grep === undefined ? keys.get(batch) : undefined);
    if (options.fresh) {
        batches.forEach((batch) => storeOf(batch).clear());
    }
    const stored = batches.flatMap((batch) => storeOf(batch).values());
    const queue = batches.filter((batch) => !storeOf(batch).get("passed"));
    const onResult = (batch: Batch, result: Result): void => {
        // After an edit during the run, neither the old nor the new version is known to pass.
        if (hasPassed(result) && readResultKey(process.env, root)("files", batch.files!) === keys.get(batch)) {
            storeOf(batch).set("passed", { ...result, isStored: true });
        }
    };
    const run: Run = { screen: new Screen(), stopping: new Stopping(), grep, byName: false, onResult };
    const lanes = queue.slice(0, jobs);
    const results = (await run.stopping.during(() => Promise.all(lanes.map(() => runQueue(queue, run))))).flat();
    if (grep === undefined) {
        noteSeconds(results);
    }
    return summarize([...stored, ...results], Date.now() - begun, grep !== undefined);
}
