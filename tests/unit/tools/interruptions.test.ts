// The parts of the interruption suite that need no cluster: the sample and the summary.
import assert from "node:assert/strict";
import * as fc from "fast-check";

import { summarize, type Row } from "../../chaos/interruptions/report";
import { sampleOf } from "../../chaos/interruptions/sample";

describe("a sample of the points", () => {
    it("is the same for the same list, a part of it, and never empty", async () => {
        const lists = fc.uniqueArray(
            fc.oneof(
                fc.string(),
                fc.string().map((text) => `right after etcdctl ${text}`),
            ),
            {
                minLength: 1,
            },
        );
        await fc.assert(
            fc.property(lists, (list) => {
                const sample = sampleOf(list);
                assert.deepEqual(sampleOf(list), sample);
                assert.ok(sample.length > 0 && new Set(sample).size === sample.length);
                assert.ok(sample.every((point) => list.includes(point)));
            }),
        );
    });
});

describe("the summary of the interruption suite", () => {
    it("names the points that did not pass", () => {
        const rows: Row[] = [
            { scenario: "join", point: "first", verdict: "pass" },
            { scenario: "join", point: "second", verdict: "fail", reason: "a second cluster" },
            { scenario: "join", point: "third", verdict: "not reached" },
        ];
        assert.deepEqual(summarize(4, rows), [
            "4 points: 1 passed, 1 failed, 1 not reached, 1 not run",
            "join, second: fail, a second cluster",
            "join, third: not reached",
        ]);
    });
});
