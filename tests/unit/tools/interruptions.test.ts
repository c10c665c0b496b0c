// The parts of the interruption suite that need no cluster: the sample, the resume state and the summary.
import assert from "node:assert/strict";
import * as fc from "fast-check";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { Records } from "../../chaos/interruptions/records";
import { sampleOf } from "../../chaos/interruptions/sample";
import { SCENARIOS } from "../../chaos/interruptions/scenarios";

describe("a sample of the points", () => {
    it("is the same for the same list, a part of it, and never empty", () => {
        const lists = fc.uniqueArray(
            fc.oneof(
                fc.string(),
                fc.string().map((text) => `right after etcdctl ${text}`),
            ),
            {
                minLength: 1,
            },
        );
        fc.assert(
            fc.property(lists, (list) => {
                const sample = sampleOf(list);
                assert.deepEqual(sampleOf(list), sample);
                assert.ok(sample.length > 0 && new Set(sample).size === sample.length);
                assert.ok(sample.every((point) => list.includes(point)));
            }),
        );
    });
});

describe("the records of the interruption suite", () => {
    const point = "start: right after etcdctl member add";
    const row = (verdict: "pass" | "fail") => ({ scenario: "join", point, verdict });
    let directory: string;
    let file: string;

    beforeEach(() => {
        directory = fs.mkdtempSync(path.join(os.tmpdir(), "interruptions-"));
        file = path.join(directory, "not-created-yet", "records.json");
    });
    afterEach(() => fs.rmSync(directory, { recursive: true }));

    it("resume a stopped run, and retry the points that failed", () => {
        const first = new Records(file);
        first.keepPoints("join", [point]);
        first.keep(row("fail"));
        assert.deepEqual(new Records(file).pointsOf("join"), [point]);
        assert.equal(new Records(file).has("join", point), false);
        first.keep(row("pass"));
        assert.equal(new Records(file).has("join", point), true);
        assert.deepEqual(new Records(file).summary(), ["1 points: 1 passed, 0 failed, 0 not reached, 0 not run"]);
    });

    it("start over after a complete run, or when the scripts have changed", () => {
        const first = new Records(file);
        SCENARIOS.forEach(({ id }) => first.keepPoints(id, []));
        assert.equal(new Records(file).pointsOf("join"), undefined);
        first.keepPoints("join", [point]);
        assert.deepEqual(new Records(file).pointsOf("join"), [point]);
        fs.writeFileSync(file, fs.readFileSync(file, "utf8").replace(/"scripts":"../, '"scripts":"--'));
        assert.equal(new Records(file).pointsOf("join"), undefined);
    });

    it("keep the results of a scenario until that scenario starts over", () => {
        new Records(file).keep(row("pass"));
        new Records(file).keepPoints("leave", [point]);
        assert.equal(new Records(file).has("join", point), true);
        new Records(file).keepPoints("join", [point]);
        assert.equal(new Records(file).has("join", point), false);
    });

    it("name the points that did not pass in the summary", () => {
        const records = new Records(undefined);
        records.keepPoints("join", [point, "second", "third", "fourth"]);
        records.keep(row("pass"));
        records.keep({ ...row("fail"), point: "second", reason: "a second cluster" });
        records.keep({ scenario: "join", point: "third", verdict: "not reached" });
        assert.deepEqual(records.summary(), [
            "4 points: 1 passed, 1 failed, 1 not reached, 1 not run",
            "join, second: fail, a second cluster",
            "join, third: not reached",
        ]);
    });
});
