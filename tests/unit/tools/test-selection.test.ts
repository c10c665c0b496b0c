// Which files `npm test` and `npm test -- all` run, and how shards and lanes divide them.
import assert from "node:assert/strict";
import * as path from "path";

import * as fc from "fast-check";

import { CHECKOUT } from "../../../tools/support/paths";
import { selectBatches, takeNext, type Batch } from "../../../tools/test-runner/all/batches";
import { parseOptions, type Flags } from "../../../tools/test-runner/all/options";
import { balance } from "../../../tools/test-runner/balance";
import { testsOf } from "../../../tools/test-runner/mocha";
import { PLAN } from "../../../tools/test-runner/plan";
import { secondsOfFiles } from "../../../tools/test-runner/seconds";
import type { Tier } from "../../../tools/test-runner/tier";
import { cluster, scripts } from "../../../tools/test-runner/tiers";

const relative = (files: string[]): string[] => files.map((file) => path.relative(CHECKOUT, file)).sort();
const batchesOf = (flags: Flags): Batch[] => selectBatches(PLAN, CHECKOUT, parseOptions(flags), secondsOfFiles());
const selected = (flags: Flags): string[] => relative(batchesOf(flags).flatMap(({ files }) => files));
const ofNpmTest = (): string[] => relative([...PLAN.gate, ...PLAN.rest].flat().flatMap((tier) => tier.files?.() ?? []));

describe("the selection of test files", () => {
    it("runs every file except the benchmarks and two long suites exactly once, in npm test or in npm test -- all", () => {
        const all = relative(testsOf("."));
        const run = [...ofNpmTest().filter((file) => all.includes(file)), ...selected({})];
        assert.deepEqual(
            run.sort(),
            all.filter((file) => !/^tests\/(bench|chaos\/(cancel|commands))\//.test(file)),
        );
    });

    it("finds files of both commands with --file, and refuses a substring that matches none", () => {
        const files = selected({ file: "tools/test-selection,faults/matrix" });
        assert.deepEqual(files, ["tests/chaos/faults/matrix.test.ts", "tests/unit/tools/test-selection.test.ts"]);
        assert.throws(() => selected({ file: "faults/matrix,no-such-file" }), /has "no-such-file" in its path/);
    });
});

describe("shards", () => {
    it("hold every file exactly once, even when there are more shards than files", () => {
        for (const [count, file] of [[2], [7], [3, "faults/matrix"]] as [number, string?][]) {
            const shards = Array.from({ length: count }, (_, i) => selected({ shard: `${i + 1}/${count}`, file }));
            assert.deepEqual(shards.flat().sort(), selected({ file }));
        }
    });

    it("differ in duration by no more than the longest item", () => {
        const durations = fc.array(fc.integer({ min: 1, max: 1000 }), { minLength: 1 });
        fc.assert(
            fc.property(durations, fc.integer({ min: 1, max: 8 }), (items, count) => {
                const sums = balance(items, count, (item) => item).map((list) => list.reduce((a, b) => a + b, 0));
                assert.ok(Math.max(...sums) - Math.min(...sums) <= Math.max(...items));
            }),
        );
    });

    it("refuse bad values, as do --jobs and --file", () => {
        for (const shard of ["", "1", "0/2", "3/2", "1/0", "-1/2", "1.5/2", "a/b", "1/2/3", "1/99999999999"]) {
            assert.throws(() => parseOptions({ shard }), /--shard must be I\/N/, shard);
        }
        for (const jobs of ["", "0", "-1", "1.5", "many"]) {
            assert.throws(() => parseOptions({ jobs }), /--jobs must be a whole number/, jobs);
        }
        assert.throws(() => parseOptions({ file: "tls," }), /--file must be/);
    });
});

describe("a lane", () => {
    const order = (current: Tier | undefined, ...batches: [Tier, number][]): number[] => {
        const queue = batches.map(([tier, seconds]) => ({ tier, files: [String(seconds)] }));
        return batches.map(() => Number(takeNext(queue, current, Number)!.files[0]));
    };

    it("takes the longest batch first", () => {
        assert.deepEqual(order(undefined, [cluster, 10], [scripts, 30], [cluster, 20]), [30, 20, 10]);
    });

    it("keeps its cluster unless much longer work is waiting", () => {
        assert.deepEqual(order(cluster, [scripts, 200], [cluster, 100], [scripts, 900]), [900, 100, 200]);
    });
});
