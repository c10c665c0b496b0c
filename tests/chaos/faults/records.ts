/**
 * What each case showed, written to docs/reliability.json and .md from the moment it is known. The whole matrix takes hours: a run goes on where one
 * before it was stopped, also on another day, and each row says at which commit it was made.
 */
import * as fs from "fs";
import * as path from "path";

import { commit } from "../../../tools/support/commit";
import { hashOfFiles } from "../../../tools/support/hash";
import { scriptNames, SHIPPED } from "../../support/shell/directory";
import type { Case } from "./case";
import { MATRIX } from "./matrix";
import { render, type Row } from "./report";
import type { Findings } from "./world";

const DOCS = path.join(__dirname, "../../../docs");

/** Rows hold as long as the scripts are the same. */
function scriptsNow(): string {
    return hashOfFiles(SHIPPED, scriptNames(SHIPPED)).slice(0, 12);
}

export class Records {
    private readonly rows: Map<string, Row>;
    private readonly scripts = scriptsNow();
    private readonly commit = commit().replace(/^commit /, "");
    private readonly isOver: boolean;

    /** `isKept`: of the whole matrix, which is reported. */
    constructor(
        private readonly isKept: boolean,
        private readonly folder = DOCS,
    ) {
        const rows = JSON.parse(fs.readFileSync(path.join(folder, "reliability.json"), "utf8")) as Row[];
        this.rows = new Map(rows.map((row) => [row.id, row]));
        this.isOver = MATRIX.every((each) => this.passes(each) || each.unavailable?.() !== undefined);
    }

    /** Whether it passed with these scripts already, in a run of the whole matrix that did not come to its end. */
    has(each: Case): boolean {
        return this.isKept && !this.isOver && this.passes(each);
    }

    private passes({ id }: Case): boolean {
        const row = this.rows.get(id);
        return row?.verdict === "pass" && row.scripts === this.scripts;
    }

    passed(each: Case, milliseconds: number, findings: Findings): void {
        const { operations, acknowledged, failed, maybe, gap, note } = findings;
        const figures = { operations, acknowledged, failed, maybe, gap: each.quiet ? undefined : gap, note };
        this.note(each, { verdict: "pass", seconds: milliseconds / 1000, ...figures });
    }

    failed(each: Case, milliseconds: number, error: Error): void {
        const [reason] = error.message.split("\n");
        this.note(each, { verdict: "fail", seconds: milliseconds / 1000, reason });
    }

    /** What it showed elsewhere, or before, is worth more. */
    notRun(each: Case, reason: string): void {
        if (this.rows.get(each.id)?.verdict !== "pass") {
            this.note(each, { verdict: "not run", reason });
        }
    }

    private note({ id, title, injected, core = false }: Case, came: Pick<Row, "verdict"> & Partial<Row>): void {
        if (!this.isKept) {
            return;
        }
        const { commit, scripts } = this;
        this.rows.set(id, { id, title, injected, core, ...came, commit, scripts });
        const rows = MATRIX.flatMap((each) => this.rows.get(each.id) ?? []);
        const write = (name: string, text: string) => fs.writeFileSync(path.join(this.folder, name), text);
        write("reliability.json", `${JSON.stringify(rows, undefined, 4)}\n`);
        write("reliability.md", render(rows, MATRIX.length));
    }
}
