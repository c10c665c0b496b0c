/** `npm test -- all`: the test files that are neither in `npm test` nor long suites. The run can be resumed and sharded. */
import * as crypto from "crypto";
import * as path from "path";

import { cacheDirectory, CHECKOUT } from "../../support/paths";
import { say } from "../../support/progress";
import { PLAN } from "../plan";
import { Stopping } from "../processes";
import { readResultKey } from "../results/key";
import { Results } from "../results/store";
import { Screen } from "../screen";
import { secondsOfFiles } from "../seconds";
import type { Plan } from "../tier";
import { selectBatches, type Batch } from "./batches";
import { runLane, type Shared } from "./lane";
import { parseOptions, type Flags, type Options } from "./options";
import { Report } from "./report";

/** Returns the exit status. */
export async function runAllTests(flags: Flags, plan: Plan = PLAN, root: string = CHECKOUT): Promise<number> {
    const options = parseOptions(flags);
    const secondsOf = secondsOfFiles();
    const batches = selectBatches(plan, root, options, secondsOf);
    const files = batches.flatMap((batch) => batch.files);
    if (options.list) {
        files.forEach((file) => process.stdout.write(`${path.relative(root, file)}\n`));
        return 0;
    }
    const report = new Report(root, files.length, options.grep !== undefined);
    const queue = stillToRun(batches, root, options, report);
    const lanes = Math.min(options.jobs, queue.length);
    // One directory per checkout, so that concurrent runs from different copies keep their logs apart.
    const logs = cacheDirectory("test-logs", crypto.createHash("sha256").update(root).digest("hex").slice(0, 8));
    if (lanes > 0) {
        say(`- logs are in ${logs}`);
    }
    const screen = lanes === 1 ? new Screen() : undefined;
    const stopping = new Stopping();
    const shared: Shared = { root, queue, secondsOf, grep: options.grep, logs, screen, stopping, report };
    const run = (): Promise<void> => runLane(shared).catch((error: Error) => report.problem(error.message));
    await stopping.during(() => Promise.all(Array.from({ length: lanes }, run)));
    return report.finish();
}

/** Reports and leaves out the files that have already passed or cannot run on this machine. */
function stillToRun(batches: Batch[], root: string, { fresh, grep }: Options, report: Report): Batch[] {
    const key = readResultKey(process.env, root);
    const reasons = new Map([...new Set(batches.map(({ tier }) => tier))].map((tier) => [tier, tier.unavailable()]));
    const remaining = batches.map(({ tier, files }) => ({
        tier,
        files: files.filter((file) => {
            const results = new Results<number>(key("file", [file]));
            if (fresh) {
                results.clear();
            }
            const passed = grep === undefined ? results.get("passed") : undefined;
            const reason = reasons.get(tier);
            if (passed) {
                report.alreadyPassed(file, passed);
            } else if (reason) {
                report.unavailable(file, reason);
            }
            return !passed && !reason;
        }),
    }));
    return remaining.filter(({ files }) => files.length > 0);
}
