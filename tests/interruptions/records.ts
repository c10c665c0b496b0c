/**
 * What is known of these very scripts: the points of each scenario and what a kill there led to. It is written to docs/interruptions.json and .md
 * from the moment it is known, so that a run goes on where one was stopped, also on another machine.
 */
import * as fs from "fs";
import * as path from "path";

import { commit } from "../../tools/support/commit";
import { scriptsHash } from "../explore/scripts-hash";
import { SCRIPTS } from "../support/scripts-folder";
import { render } from "./report";
import { SCENARIOS } from "./scenarios";

export const DOCS = path.join(__dirname, "../../docs");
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
    /** Of the scripts that members run. */
    hash: string;
    points: Record<string, string[]>;
    rows: Row[];
}

export class Records {
    private kept: Kept = { hash: scriptsHash(SCRIPTS), points: {}, rows: [] };
    private readonly commit = commit();

    /** `folder`: where an earlier run has left what it knew; without it, nothing is kept and no document is written. */
    constructor(private readonly folder: string | undefined) {
        const file = folder && path.join(folder, FILE);
        if (file && fs.existsSync(file)) {
            const found = JSON.parse(fs.readFileSync(file, "utf8")) as Kept;
            // What failed is tried again; a run in which nothing did is not gone on with.
            const rows = found.rows.filter(({ verdict }) => verdict !== "fail");
            if (found.hash === this.kept.hash && !complete({ ...found, rows })) {
                this.kept = { ...found, rows };
            }
        }
    }

    pointsOf(scenario: string): string[] | undefined {
        return this.kept.points[scenario];
    }

    keepPoints(scenario: string, points: string[]): void {
        this.kept.points[scenario] = points;
        this.save();
    }

    has(scenario: string, point: string): boolean {
        return this.kept.rows.some((row) => row.scenario === scenario && row.point === point);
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

function complete({ points, rows }: Kept): boolean {
    const answered = (scenario: string, point: string) =>
        rows.some((row) => row.scenario === scenario && row.point === point);
    return SCENARIOS.every(({ id }) => points[id]?.every((point) => answered(id, point)));
}
