// Which files `npm test` and `npm test -- all` run, and in which order.
import assert from "node:assert/strict";
import * as path from "path";

import { CHECKOUT } from "../../../tools/support/paths";
import { testsOf } from "../../../tools/test-runner/mocha";
import { PLAN } from "../../../tools/test-runner/plan";
import { readSeconds } from "../../../tools/test-runner/seconds";
import { selectBatches } from "../../../tools/test-runner/selection";

const relative = (files: string[]): string[] => files.map((file) => path.relative(CHECKOUT, file)).sort();
const selected = (substrings?: string[]): string[] =>
    relative(selectBatches(PLAN, CHECKOUT, substrings).flatMap(({ files }) => files));
const ofNpmTest = (): string[] => relative([...PLAN.gate, ...PLAN.rest].flat().flatMap((tier) => tier.files?.() ?? []));

describe("the selection of test files", () => {
    it("runs every file except the benchmarks and two long suites exactly once, in npm test or in npm test -- all", () => {
        const all = relative(testsOf("."));
        const run = [...ofNpmTest().filter((file) => all.includes(file)), ...selected()];
        assert.deepEqual(
            run.sort(),
            all.filter((file) => !/^tests\/(bench|chaos\/(cancel|commands))\//.test(file)),
        );
    });

    it("finds files of both commands with --file, and refuses a substring that matches none", () => {
        const files = selected(["tools/test-selection", "faults/matrix"]);
        assert.deepEqual(files, ["tests/chaos/faults/matrix.test.ts", "tests/unit/tools/test-selection.test.ts"]);
        assert.throws(() => selected(["faults/matrix", "no-such-file"]), /has "no-such-file" in its path/);
    });

    it("starts with the longest file, and keeps the files of a tier together", () => {
        const batches = selectBatches(PLAN, CHECKOUT, ["tests/archive/", "e2e/migration/"]);
        const seconds = batches.map(({ name }) => readSeconds()[name] ?? 0);
        const changesTier = (index: number): boolean => batches[index]!.tier !== batches[index - 1]?.tier;
        assert.equal(seconds[0], Math.max(...seconds));
        assert.equal(batches.filter((_, index) => changesTier(index)).length, 2);
        assert.ok(seconds.every((each, index) => changesTier(index) || each <= seconds[index - 1]!));
    });
});
