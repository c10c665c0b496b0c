/** The explorer's resume state and its report on each sequence. Both are saved in the cache directory as soon as they are known. */
import * as fs from "fs";
import * as path from "path";

import { summarize, type Row } from "./report";
import type { Settings } from "./settings";

/** One row per line. The last row of a seed counts. Each version of the scripts has a directory of its own. */
const FILE = "records.jsonl";

function readRows(directory: string): Row[] {
    const file = path.join(directory, FILE);
    const lines = fs.existsSync(file) ? fs.readFileSync(file, "utf8").split("\n").slice(0, -1) : [];
    return lines.map((line) => JSON.parse(line) as Row);
}

/** The seeds that have already run. Sequences run in parallel, so a stopped run leaves gaps where the long ones were. */
export function finishedSeeds(directory: string): number[] {
    return [...new Set(readRows(directory).map(({ seed }) => seed))];
}

export class Records {
    private readonly rows: Map<number, Row>;
    private readonly directory: string | undefined;
    private readonly isResumable: boolean;

    constructor({ directory, isResumable }: Pick<Settings, "directory" | "isResumable">) {
        this.directory = directory;
        this.isResumable = isResumable;
        const saved = isResumable && directory ? readRows(directory) : [];
        this.rows = new Map(saved.map((row) => [row.seed, row]));
    }

    keep(row: Row): void {
        this.rows.set(row.seed, row);
        if (this.isResumable) {
            this.write(FILE, JSON.stringify(row), "a");
        }
    }

    /** Saves everything that is known about one sequence, for debugging. */
    keepReport(name: string, report: string): void {
        this.write(`${name}.txt`, report, "w");
    }

    /** The totals, including the results of earlier runs on the same scripts if this run is resumable. */
    summary(): string[] {
        const reports = this.directory ? [`reports: ${this.directory}`] : [];
        return [...summarize([...this.rows.values()]), ...reports];
    }

    private write(name: string, text: string, flag: "a" | "w"): void {
        if (this.directory) {
            fs.mkdirSync(this.directory, { recursive: true });
            fs.writeFileSync(path.join(this.directory, name), `${text}\n`, { flag });
        }
    }
}
