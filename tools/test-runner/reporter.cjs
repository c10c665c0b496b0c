// mocha's usual output, plus the totals in the file TEST_COUNTS. JavaScript, because mocha loads it itself.
const fs = require("fs");
const path = require("path");
const { reporters } = require("mocha");

// Exiting runs the exit handlers, which also end what the tests started in process groups of their own.
process.once("SIGTERM", () => process.exit(143));

module.exports = class Counting extends reporters.Spec {
    constructor(runner, options) {
        super(runner, options);
        const failures = [];
        const times = [];
        const files = {};
        runner.on("fail", (test, error) => {
            const [first] = String(error.message).trim().split("\n");
            failures.push(`${test.fullTitle()}: ${first.slice(0, 300)}`);
            // mocha prints the rest at the end, if the run gets there.
            console.log(`       ${first}`);
        });
        const noteDuration = (each) => {
            const milliseconds = each.duration ?? 0;
            const file = path.relative(process.cwd(), each.file ?? "");
            times.push({ title: each.fullTitle(), milliseconds });
            // A root hook names the file that first imported it, or none.
            if (file.endsWith(".test.ts")) {
                files[file] = (files[file] ?? 0) + milliseconds;
            }
        };
        runner.on("test end", noteDuration).on("hook end", noteDuration);
        runner.once("end", () => {
            const { passes: passed, failures: failed, pending: skipped } = this.stats;
            const slowest = times.sort((a, b) => b.milliseconds - a.milliseconds).slice(0, 10);
            const counts = { passed, failed, skipped, failures, slowest, files };
            // Benchmarks run without a summary.
            if (process.env.TEST_COUNTS) {
                fs.writeFileSync(process.env.TEST_COUNTS, JSON.stringify(counts));
            }
        });
    }
};
