// The record of the fault matrix: a run goes on where one before it was stopped, and what is of other scripts says so.
import assert from "assert";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { MATRIX } from "../../chaos/faults/matrix";
import { Records } from "../../chaos/faults/records";
import type { Row } from "../../chaos/faults/report";

const [first, second, third] = MATRIX as [(typeof MATRIX)[0], (typeof MATRIX)[0], (typeof MATRIX)[0]];
const FINDINGS = { operations: 7, acknowledged: 6, failed: 1, maybe: 0, gap: 100, renewed: { balanced: 0, pinned: 0 } };

describe("the record of the fault matrix", () => {
    let folder: string;
    const read = () => JSON.parse(fs.readFileSync(path.join(folder, "reliability.json"), "utf8")) as Row[];

    beforeEach(() => {
        folder = fs.mkdtempSync(path.join(os.tmpdir(), "reliability-"));
        const old = { ...first, verdict: "pass", commit: "4be5cf5", scripts: "others" };
        fs.writeFileSync(path.join(folder, "reliability.json"), JSON.stringify([old]));
    });
    afterEach(() => fs.rmSync(folder, { recursive: true }));

    it("keeps what was found with other scripts until there is an answer for these, and runs it again", () => {
        const records = new Records(true, folder);
        assert.ok(!records.has(first));
        records.passed(second, 1000, FINDINGS);
        assert.deepEqual(
            read().map(({ id, commit }) => [id, commit === "4be5cf5"]),
            [
                [first.id, true],
                [second.id, false],
            ],
        );
        records.failed(first, 1000, new Error("lost\nmore"));
        const next = new Records(true, folder);
        assert.deepEqual([next.has(first), next.has(second), next.has(third)], [false, true, false]);
        assert.ok(!new Records(false, folder).has(second), "test:all runs its core whatever was on record");
        next.notRun(second, "no such kernel");
        assert.equal(read()[1]!.verdict, "pass");
        assert.equal(read()[0]!.reason, "lost");
        const text = fs.readFileSync(path.join(folder, "reliability.md"), "utf8");
        assert.ok(text.includes(`1 passed, 1 failed, ${MATRIX.length - 2} not run.`));
    });

    it("begins anew when all of it is there, and is not written by a run of the core alone", () => {
        const records = new Records(true, folder);
        MATRIX.forEach((each) => records.passed(each, 1000, FINDINGS));
        assert.ok(!new Records(true, folder).has(first));
        const before = read();
        new Records(false, folder).failed(first, 1000, new Error("lost"));
        assert.deepEqual(read(), before);
    });
});
