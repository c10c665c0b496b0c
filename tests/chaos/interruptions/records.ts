/**
 * The resume state of the interruption suite: the kill points of each scenario and the result at each point. It is
 * saved after every result, so that the next run continues from there.
 */
import * as fs from "fs";
import * as path from "path";

import { cacheDirectory } from "../../../tools/support/paths";
import { scriptsHash } from "../explore/scripts-hash";
import { SCRIPTS } from "../../../tools/support/scripts";
import { summarize, type Row } from "./report";
import { SCENARIOS } from "./scenarios";

/** Delete this file after changing the shim or the scenarios: only a change to the scripts invalidates it. */
export const RECORDS_FILE = cacheDirectory("interruptions", "records.json");

interface State {
    /** A hash of the members' scripts that the rest was measured on. */
    scripts: string;
    /** By scenario. */
    points: Record<string, string[]>;
    rows: Row[];
}

/** A point that failed has no result yet, so it is tried again. */
const hasResult = ({ rows }: State, scenario: string, point: string) =>
    rows.some((row) => row.scenario === scenario && row.point === point && row.verdict !== "fail");

const isComplete = (state: State) =>
    SCENARIOS.every(({ id }) => state.points[id]?.every((point) => hasResult(state, id, point)));

export class Records {
    private readonly state: State = { scripts: scriptsHash(SCRIPTS), points: {}, rows: [] };

    /** Without `file`, nothing is read or saved. A run that finished, or that ran on other scripts, is not resumed. */
    constructor(private readonly file: string | undefined) {
        const saved = file && fs.existsSync(file) ? (JSON.parse(fs.readFileSync(file, "utf8")) as State) : undefined;
        if (saved?.scripts === this.state.scripts && !isComplete(saved)) {
            this.state = saved;
        }
    }

    pointsOf(scenario: string): string[] | undefined {
        return this.state.points[scenario];
    }

    /** Starts the scenario over. */
    keepPoints(scenario: string, points: string[]): void {
        this.state.points[scenario] = points;
        this.state.rows = this.state.rows.filter((row) => row.scenario !== scenario);
        this.save();
    }

    has(scenario: string, point: string): boolean {
        return hasResult(this.state, scenario, point);
    }

    keep(row: Row): void {
        const others = this.state.rows.filter(
            ({ scenario, point }) => scenario !== row.scenario || point !== row.point,
        );
        this.state.rows = [...others, row];
        this.save();
    }

    /** The totals, including the results of the run that this one resumed. */
    summary(): string[] {
        return summarize(this.state.points, this.state.rows);
    }

    private save(): void {
        if (this.file) {
            fs.mkdirSync(path.dirname(this.file), { recursive: true });
            fs.writeFileSync(this.file, JSON.stringify(this.state));
        }
    }
}
