/** Keeps what came of each sequence from the moment it is known, and makes docs/exploration.md of it. */
import * as fs from "fs";
import * as path from "path";

import { commit } from "../../../tools/support/commit";
import { render } from "./report";
import { DOCS, read, write, type Kept, type Row, type TakenBack } from "./rows";
import { scriptsHash } from "./scripts-hash";
import type { Settings } from "./settings";

/** What there is to say of a sequence itself. */
export type Result = Omit<Row, "scripts" | "commit">;

export class Records {
    private readonly made: Pick<Row, "scripts" | "commit"> | undefined;
    private readonly reports: string | undefined;

    constructor({ kept, reports }: Pick<Settings, "kept" | "reports">) {
        // The checkout as it is when the run begins.
        this.made = kept === undefined ? undefined : { scripts: kept, commit: commit() };
        this.reports = reports;
    }

    keep(result: Result): void {
        if (!this.made) {
            return;
        }
        const row = { ...result, seconds: Math.round(result.seconds), ...this.made };
        const kept = read();
        const isSame = ({ seed, scripts }: Row) => seed === row.seed && scripts === row.scripts;
        const sequences = [...kept.sequences.filter((each) => !isSame(each)), row];
        // Scripts in the order in which they came.
        const came = [...new Set([...kept.sequences, row].map(({ scripts }) => scripts))];
        sequences.sort((a, b) => came.indexOf(a.scripts) - came.indexOf(b.scripts) || a.seed - b.seed);
        this.write({ ...kept, sequences });
    }

    keepTakenBack(result: Omit<TakenBack, "scripts" | "commit">): void {
        if (this.made) {
            const kept = read();
            const others = kept.reverted.filter(({ fault }) => fault !== result.fault);
            const reverted = [...others, { ...result, ...this.made }].sort((a, b) => a.fault - b.fault);
            this.write({ ...kept, reverted });
        }
    }

    /** All that is known of a sequence. */
    keepReport(name: string, report: string): void {
        if (this.reports !== undefined) {
            fs.mkdirSync(this.reports, { recursive: true });
            fs.writeFileSync(path.join(this.reports, `${name}.txt`), `${report}\n`);
        }
    }

    private write(kept: Kept): void {
        write(kept);
        fs.writeFileSync(path.join(DOCS, "exploration.md"), render(kept, scriptsHash()));
    }
}
