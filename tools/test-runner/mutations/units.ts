/** Files what instrumented scripts noted under the unit that ran them. */
import * as fs from "fs";

/** What can run alone: a test, or a suite whose tests share what it prepares. */
export interface Unit {
    title: string;
    suite: boolean;
    milliseconds: number;
    /** What guards said while it ran; see instrument.ts. */
    reached: string[];
}

export class Units {
    private readonly units = new Map<string, Unit>();
    private last = Date.now();

    /** `notes`: the file that the scripts write to, if they are instrumented. */
    constructor(private readonly notes: string | undefined) {}

    /** The outermost suite with something to prepare, or the test itself. */
    static of(test: Mocha.Runnable): Pick<Unit, "title" | "suite"> {
        const suites: Mocha.Suite[] = [];
        for (let suite = test.parent; suite && !suite.root; suite = suite.parent) {
            suites.unshift(suite);
        }
        const prepares = (suite: Mocha.Suite) => (suite as unknown as { _beforeAll: unknown[] })._beforeAll.length > 0;
        const shared = suites.find(prepares);
        return shared ? { title: shared.fullTitle(), suite: true } : { title: test.fullTitle(), suite: false };
    }

    get all(): Unit[] {
        return [...this.units.values()];
    }

    /** That test has ended. */
    note(test: Mocha.Test): void {
        const of = Units.of(test);
        const unit = this.units.get(of.title) ?? { ...of, milliseconds: 0, reached: [] };
        unit.milliseconds += Date.now() - this.last;
        unit.reached = [...new Set([...unit.reached, ...this.taken()])].sort();
        this.units.set(of.title, unit);
        this.last = Date.now();
    }

    /** The scripts open the file for every line, so they go on in a new one. */
    private taken(): string[] {
        if (!this.notes || !fs.existsSync(this.notes)) {
            return [];
        }
        const lines = fs.readFileSync(this.notes, "utf8").split("\n");
        fs.rmSync(this.notes);
        return lines.filter((line) => line !== "");
    }
}
