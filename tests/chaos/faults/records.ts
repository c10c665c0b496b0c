/**
 * The resume state of the fault matrix. The whole matrix takes hours, so each result is saved in the cache directory as
 * soon as it is known, and the next run continues from there.
 */
import * as fs from "fs";
import * as path from "path";

import { hashOfFiles } from "../../../tools/support/hash";
import { cacheDirectory } from "../../../tools/support/paths";
import { scriptNames, SHIPPED } from "../../../tools/support/scripts";
import type { Case } from "./case";
import { MATRIX } from "./matrix";
import { summarize, type Row } from "./report";
import type { Findings } from "./world";

/** Not in `faults/`: that is the tier's work directory, which every run deletes. */
const FILE = cacheDirectory("fault-matrix", "records.json");

interface State {
    /** A hash of the scripts that the rows were measured on. */
    scripts: string;
    rows: Row[];
}

export class Records {
    private readonly scripts = hashOfFiles(SHIPPED, scriptNames(SHIPPED)).slice(0, 12);
    private readonly rows = new Map<string, Row>();
    private readonly wasComplete: boolean;

    /** Only a run of the whole matrix reads and writes `file`. A run of the core cases always starts from nothing. */
    constructor(
        private readonly isWhole: boolean,
        private readonly file = FILE,
    ) {
        const saved = isWhole && fs.existsSync(file) ? (JSON.parse(fs.readFileSync(file, "utf8")) as State) : undefined;
        if (saved?.scripts === this.scripts) {
            saved.rows.forEach((row) => this.rows.set(row.id, row));
        }
        this.wasComplete = MATRIX.every((each) => this.hasPassed(each) || each.unavailable?.() !== undefined);
    }

    /** Whether the case can be skipped, because it passed on these scripts in a run that did not finish. */
    has(each: Case): boolean {
        return !this.wasComplete && this.hasPassed(each);
    }

    passed({ id }: Case, { operations }: Pick<Findings, "operations">): void {
        this.save({ id, verdict: "pass", operations });
    }

    failed({ id }: Case, error: Error): void {
        this.save({ id, verdict: "fail", reason: error.message.split("\n")[0] });
    }

    /** The totals of `cases`, including the results of earlier runs on the same scripts. */
    summary(cases: Case[]): string[] {
        return summarize(cases, this.rows);
    }

    private hasPassed({ id }: Case): boolean {
        return this.rows.get(id)?.verdict === "pass";
    }

    private save(row: Row): void {
        this.rows.set(row.id, row);
        if (this.isWhole) {
            const state: State = { scripts: this.scripts, rows: [...this.rows.values()] };
            fs.mkdirSync(path.dirname(this.file), { recursive: true });
            fs.writeFileSync(this.file, JSON.stringify(state));
        }
    }
}
