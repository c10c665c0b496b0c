// The summary of the fault matrix.
import assert from "node:assert/strict";

import { Results } from "../../../tools/test-runner/results/store";
import type { Case } from "../../chaos/faults/case";
import { MATRIX } from "../../chaos/faults/matrix";
import { describeFindings, summarize, type Row } from "../../chaos/faults/report";

const [first, second, third] = MATRIX as [Case, Case, Case];
const FINDINGS = { operations: 7, acknowledged: 6, failed: 1, maybe: 0, gap: 100, renewed: { balanced: 0, pinned: 0 } };

describe("the reports of the fault matrix", () => {
    it("name the cases that failed or cannot run", () => {
        const results = new Results<Row>(undefined);
        results.set(first.id, { id: first.id, verdict: "fail", reason: "lost" });
        results.set(second.id, { id: second.id, verdict: "pass", operations: 7 });
        assert.deepEqual(
            summarize([first, second, third, { ...first, id: "x", unavailable: () => "no such kernel" }], results),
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
