// The parts of the interruptions that need no cluster: which points are a sample, what is known from an earlier run, the document.
import assert from "assert";
import * as fc from "fast-check";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { Records } from "../../chaos/interruptions/records";
import { render } from "../../chaos/interruptions/report";
import { sampleOf } from "../../chaos/interruptions/sample";
import { SCENARIOS } from "../../chaos/interruptions/scenarios";

let folder: string;

beforeEach(() => void (folder = fs.mkdtempSync(path.join(os.tmpdir(), "interruptions-"))));

afterEach(() => fs.rmSync(folder, { recursive: true, force: true }));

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

describe("the records of interruptions", () => {
    const point = "start: right after etcdctl member add";
    const row = (verdict: "pass" | "fail") => ({ scenario: "join", point, verdict, seconds: 1, commit: "commit a" });

    it("go on where a run was stopped, and try again what failed", () => {
        const first = new Records(folder);
        first.keepPoints("join", [point]);
        first.keep(row("fail"));
        assert.deepEqual(new Records(folder).pointsOf("join"), [point]);
        assert.equal(new Records(folder).has("join", point), false);
        first.keep(row("pass"));
        assert.equal(new Records(folder).has("join", point), true);
        assert.match(fs.readFileSync(path.join(folder, "interruptions.md"), "utf8"), /^1 points: 1 passed/m);
    });

    it("are forgotten when the scripts are others, or everything has passed", () => {
        const first = new Records(folder);
        SCENARIOS.forEach(({ id }) => first.keepPoints(id, []));
        assert.equal(new Records(folder).pointsOf("join"), undefined);
        first.keepPoints("join", [point]);
        assert.deepEqual(new Records(folder).pointsOf("join"), [point]);
        const file = path.join(folder, "interruptions.json");
        fs.writeFileSync(file, fs.readFileSync(file, "utf8").replace(/"join": "../, '"join": "--'));
        assert.equal(new Records(folder).pointsOf("join"), undefined);
    });

    it("of a scenario stay until it begins anew", () => {
        const passed = () => /(\d+) passed/.exec(fs.readFileSync(path.join(folder, "interruptions.md"), "utf8"))?.[1];
        new Records(folder).keep(row("pass"));
        new Records(folder).keepPoints("leave", [point]);
        assert.equal(passed(), "1");
        new Records(folder).keepPoints("join", [point]);
        assert.equal(passed(), "0");
    });

    it("become a document that names what did not pass", () => {
        const rows = [row("pass"), { ...row("fail"), point: "another", reason: "a second cluster" }];
        const text = render(SCENARIOS, { join: [point, "another", "a third"] }, rows);
        assert.match(text, /^3 points: 1 passed, 1 failed, 0 not reached, 1 not run\.$/m);
        assert.match(text, /^\| join \| .* \| 3 \| 1 \| 1 \| 0 \| 1 \| 2 \| commit a \|$/m);
        assert.match(text, /^\* join, another: fail, a second cluster$/m);
    });
});
