/**
 * What is known: the points of each scenario and what a kill there led to. It is written to docs/interruptions.json and .md
 * from the moment it is known, so that a run goes on where one was stopped, also on another machine.
 */
import * as fs from "fs";
import * as path from "path";

import { commit } from "../../../tools/support/commit";
import { scriptsHash } from "../explore/scripts-hash";
import { SCRIPTS } from "../../support/shell/directory";
import { render } from "./report";
import { SCENARIOS } from "./scenarios";

export const DOCS = path.join(__dirname, "../../../docs");
const FILE = "interruptions.json";

export type Verdict = "pass" | "fail" | "not reached";

export interface Row {
    scenario: string;
    point: string;
    verdict: Verdict;
    seconds: number;
    reason?: string;
    commit: string;
}

/** The content of the file. */
interface Kept {
    /** By scenario: the hash of the members' scripts that it ran on. What it showed stays until it runs on others. */
    scripts: Record<string, string>;
    points: Record<string, string[]>;
    rows: Row[];
}

export class Records {
    private readonly kept: Kept = { scripts: {}, points: {}, rows: [] };
    private readonly scripts = scriptsHash(SCRIPTS);
    /** The scenarios that are gone on with, or were begun in this run. */
    private readonly begun = new Set<string>();
    private readonly commit = commit();

    /** `folder`: where an earlier run has left what it knew; without it, nothing is kept and no document is written. */
    constructor(private readonly folder: string | undefined) {
        const file = folder && path.join(folder, FILE);
        if (file && fs.existsSync(file)) {
            this.kept = JSON.parse(fs.readFileSync(file, "utf8")) as Kept;
        }
        const same = SCENARIOS.map(({ id }) => id).filter((id) => this.kept.scripts[id] === this.scripts);
        const isDone = (id: string) => same.includes(id) && this.kept.points[id]!.every((point) => this.has(id, point));
        // A run that has come to its end is not gone on with.
        if (!SCENARIOS.every(({ id }) => isDone(id))) {
            same.forEach((id) => this.begun.add(id));
        }
    }

    pointsOf(scenario: string): string[] | undefined {
        return this.begun.has(scenario) ? this.kept.points[scenario] : undefined;
    }

    /** The scenario begins anew. */
    keepPoints(scenario: string, points: string[]): void {
        this.begun.add(scenario);
        this.kept.scripts[scenario] = this.scripts;
        this.kept.points[scenario] = points;
        this.kept.rows = this.kept.rows.filter((row) => row.scenario !== scenario);
        this.save();
    }

    /** What failed is tried again. */
    has(scenario: string, point: string): boolean {
        return this.kept.rows.some((row) => row.scenario === scenario && row.point === point && row.verdict !== "fail");
    }

    keep(row: Omit<Row, "commit">): void {
        this.kept.rows = this.kept.rows.filter(
            ({ scenario, point }) => scenario !== row.scenario || point !== row.point,
        );
        this.kept.rows.push({ ...row, commit: this.commit });
        this.save();
    }

    private save(): void {
        if (this.folder) {
            const { points, rows } = this.kept;
            fs.writeFileSync(path.join(this.folder, FILE), `${JSON.stringify(this.kept, undefined, 1)}\n`);
            fs.writeFileSync(path.join(this.folder, "interruptions.md"), render(SCENARIOS, points, rows));
        }
    }
}
