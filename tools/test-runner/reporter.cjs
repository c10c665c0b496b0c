// mocha's usual output, plus two files for the runner. TEST_COUNTS gets the totals at the end. TEST_EVENTS, if set, gets
// a JSON line as soon as a test fails or a test file ends (see run-batch.ts). JavaScript, because mocha loads it itself.
const fs = require("fs");
const path = require("path");
const { reporters } = require("mocha");

// Exiting runs the exit handlers, which also end what the tests started in process groups of their own.
process.once("SIGTERM", () => process.exit(143));

function emit(event) {
    if (process.env.TEST_EVENTS) {
        fs.appendFileSync(process.env.TEST_EVENTS, `${JSON.stringify(event)}\n`);
    }
}

function inFull(error) {
    const [message, stack] = [String(error.message), String(error.stack ?? "")];
    return stack.includes(message) ? stack : `${message}\n${stack}`;
}

module.exports = class Counting extends reporters.Spec {
    constructor(runner, options) {
        super(runner, options);
        const [failures, times, files] = [[], [], new Map()];
        const waiting = new Set(runner.suite.suites.filter((suite) => runner.grepTotal(suite) > 0));
        // Results count for the file that is running. A root hook names the file that first imported it instead.
        let current = (runner.suite.tests[0] ?? [...waiting][0])?.file;
        let since = Date.now();
        const counts = () => {
            if (!files.has(current)) {
                files.set(current, { passed: 0, failed: 0, skipped: 0, milliseconds: 0 });
            }
            return files.get(current);
        };
        const leaveFile = (last) => {
            counts().milliseconds += Date.now() - since;
            since = Date.now();
            // mocha runs the tests outside any `describe` first, so it can return to a file.
            if (last || ![...waiting].some(({ file }) => file === current)) {
                emit({ kind: "file", file: current, last, ...counts() });
            }
        };
        const enter = (each) => {
            if (each.parent?.root && each.file !== current) {
                leaveFile(false);
                current = each.file;
            }
            waiting.delete(each);
        };
        runner.on("suite", enter).on("test", enter);
        runner.on("pass", () => counts().passed++);
        runner.on("pending", (test) => {
            enter(test);
            counts().skipped++;
        });
        runner.on("fail", (test, error) => {
            const [first] = String(error.message).trim().split("\n");
            const summary = `${test.fullTitle()}: ${first.slice(0, 300)}`;
            failures.push(summary);
            counts().failed++;
            emit({ kind: "failure", file: current, title: test.fullTitle(), summary, detail: inFull(error) });
            // mocha prints the rest at the end, if the run gets there.
            console.log(`       ${first}`);
        });
        for (const event of ["test end", "hook end"]) {
            runner.on(event, (each) => times.push({ title: each.fullTitle(), milliseconds: each.duration ?? 0 }));
        }
        runner.once("end", () => {
            if (current) {
                leaveFile(true);
            }
            // Benchmarks run without a summary.
            if (!process.env.TEST_COUNTS) {
                return;
            }
            const { passes: passed, failures: failed, pending: skipped } = this.stats;
            const slowest = times.sort((a, b) => b.milliseconds - a.milliseconds).slice(0, 10);
            const durations = [...files]
                .filter(([file]) => file)
                .map(([file, { milliseconds }]) => [path.relative(process.cwd(), file), milliseconds]);
            fs.writeFileSync(
                process.env.TEST_COUNTS,
                JSON.stringify({ passed, failed, skipped, failures, slowest, files: Object.fromEntries(durations) }),
            );
        });
    }
};
