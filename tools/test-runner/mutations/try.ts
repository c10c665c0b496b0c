/** Runs one mutant against the tests that could detect it. */
import type { Mutant } from "./mutants";
import type { FileUnit } from "./reach";
import type { Question, Runner } from "./runner";

export interface Outcome {
    result: "caught" | "survived" | "not covered";
    /** The test that failed. */
    by?: string;
    /** The test failed because a shell did not finish. */
    timedOut?: true;
}

/** The duration of the first batch, which holds the quickest tests. */
const BATCH_MS = 200;

/** The units that can notice the mutant, cheapest first. */
export function unitsFor(mutant: Mutant, units: FileUnit[]): FileUnit[] {
    return units
        .filter(({ reached }) => mutant.needs.some((need) => reached.includes(need)))
        .sort((a, b) => a.milliseconds - b.milliseconds);
}

/** Groups units into growing batches. The first catches most mutants, and a survivor does not cost one run per test. */
export function batches(units: FileUnit[]): FileUnit[][] {
    const result: FileUnit[][] = [];
    let remainingMs = 0;
    for (const unit of units) {
        if (result.length === 0 || remainingMs < unit.milliseconds) {
            result.push([]);
            remainingMs = BATCH_MS * 2 ** (result.length - 1);
        }
        result.at(-1)!.push(unit);
        remainingMs -= unit.milliseconds;
    }
    return result;
}

/**
 * Whether a test fails with the mutant. Throws if the tests cannot run, or if the failing test also fails without it.
 */
export async function tryMutant(mutant: Mutant, units: FileUnit[], runner: Pick<Runner, "run">): Promise<Outcome> {
    const able = unitsFor(mutant, units);
    for (const batch of batches(able)) {
        const { failure } = await runner.run(questionOf(batch), { [mutant.guard.file]: mutant.text });
        if (failure) {
            const unit = batch.find(({ title }) => title === failure.unit);
            // A machine that is too busy, or a test that needs the one before it, would catch every mutant.
            if (!unit || (await runner.run(questionOf([unit]))).failure) {
                throw new Error(`"${failure.title}" does not pass alone with the shipped scripts`);
            }
            return {
                result: "caught",
                by: failure.title,
                ...(failure.timedOut && { timedOut: true }),
            };
        }
    }
    return { result: able.length === 0 ? "not covered" : "survived" };
}

function questionOf(batch: FileUnit[]): Question {
    return {
        files: [...new Set(batch.map(({ file }) => file))],
        grep: batch.map(({ title, suite }) => `^${RegExp.escape(title)}${suite ? " " : "$"}`).join("|"),
        // If the mutant causes an endless loop, it times out after several times the usual duration.
        seconds: Math.ceil(2 + (3 * Math.max(...batch.map(({ milliseconds }) => milliseconds))) / 1000),
    };
}
