// The resume state and the summary of the fault matrix.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import type { Case } from "../../chaos/faults/case";
import { MATRIX } from "../../chaos/faults/matrix";
import { Records } from "../../chaos/faults/records";
import { describeFindings } from "../../chaos/faults/report";

const [first, second, third] = MATRIX as [Case, Case, Case];
const FINDINGS = { operations: 7, acknowledged: 6, failed: 1, maybe: 0, gap: 100, renewed: { balanced: 0, pinned: 0 } };

describe("the records of the fault matrix", () => {
    let directory: string;
    let file: string;

    beforeEach(() => {
        directory = fs.mkdtempSync(path.join(os.tmpdir(), "reliability-"));
        file = path.join(directory, "not-created-yet", "records.json");
    });
    afterEach(() => fs.rmSync(directory, { recursive: true }));

    it("resume a stopped run, and retry the cases that failed", () => {
        const records = new Records(true, file);
        records.failed(first, new Error("lost"));
        records.passed(second, FINDINGS);
        const next = new Records(true, file);
        assert.deepEqual([next.has(first), next.has(second), next.has(third)], [false, true, false]);
    });

    it("ignore results that were measured on other scripts", () => {
        new Records(true, file).passed(first, FINDINGS);
        fs.writeFileSync(file, fs.readFileSync(file, "utf8").replace(/"scripts":"../, '"scripts":"--'));
        const next = new Records(true, file);
        assert.ok(!next.has(first));
        assert.match(next.summary([first])[0]!, /0 passed, 0 failed, 1 not run/);
    });

    it("start over after a complete run", () => {
        const records = new Records(true, file);
        MATRIX.forEach((each) => records.passed(each, FINDINGS));
        assert.ok(!new Records(true, file).has(first));
    });

    it("are neither read nor written by a run of the core cases", () => {
        new Records(true, file).passed(first, FINDINGS);
        const before = fs.readFileSync(file, "utf8");
        const core = new Records(false, file);
        assert.ok(!core.has(first));
        core.failed(first, new Error("lost"));
        assert.equal(fs.readFileSync(file, "utf8"), before);
    });

    it("sum up all runs, and name the cases that failed or cannot run", () => {
        new Records(true, file).passed(second, FINDINGS);
        const records = new Records(true, file);
        records.failed(first, new Error("lost\nmore"));
        assert.deepEqual(
            records.summary([first, second, third, { ...first, id: "x", unavailable: () => "no such kernel" }]),
            [
                "4 cases: 1 passed, 1 failed, 2 not run; 7 operations checked",
                `case ${first.id} failed: lost`,
                "case x cannot run: no such kernel",
            ],
        );
    });

    it("print the write gap of a case, unless its clients were stopped", () => {
        const each = { ...first, injected: "SIGKILL" };
        const checked = "SIGKILL: 7 operations checked, 1 failed";
        assert.equal(describeFindings(each, FINDINGS), `${checked}, longest write gap 0.1 s`);
        assert.equal(describeFindings({ ...each, quiet: true }, { ...FINDINGS, note: "slow" }), `${checked}; slow`);
    });
});
