/** Attributes the log of the instrumented scripts to the unit that ran them. */
import * as fs from "fs";

/** The smallest part that can run alone: a test, or a suite whose tests share a `before` hook. */
export interface Unit {
    title: string;
    suite: boolean;
    milliseconds: number;
    /** The guard results that it observed; see instrument.ts. */
    reached: string[];
}

export class Units {
    private readonly units = new Map<string, Unit>();
    private last = Date.now();

    /** `notes`: the file that the scripts write to, if they are instrumented. */
    constructor(private readonly notes: string | undefined) {}

    /** The outermost suite with a `before` hook, or else the test itself. */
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

    /** Records a test that has ended. */
    note(test: Mocha.Test): void {
        const of = Units.of(test);
        const unit = this.units.get(of.title) ?? { ...of, milliseconds: 0, reached: [] };
        unit.milliseconds += Date.now() - this.last;
        unit.reached = [...new Set([...unit.reached, ...this.taken()])].sort();
        this.units.set(of.title, unit);
        this.last = Date.now();
    }

    /** Reads and deletes the log. The scripts reopen it for every line, so they continue in a new file. */
    private taken(): string[] {
        if (!this.notes || !fs.existsSync(this.notes)) {
            return [];
        }
        const lines = fs.readFileSync(this.notes, "utf8").split("\n");
        fs.rmSync(this.notes);
        return lines.filter((line) => line !== "");
    }
}
