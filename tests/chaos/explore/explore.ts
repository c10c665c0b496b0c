/** Runs sequences in parallel, shrinks the ones that fail, and records each result. */
import { Results, saveReport } from "../../../tools/test-runner/results/store";
import { ACTIONS } from "./actions";
import { generate } from "./generate";
import type { Violation } from "./violation";
import { summarize, type Row } from "./report";
import { BROKE_OFF, run } from "./run";
import { print, type Sequence } from "./sequence";
import { seedsToRun, type Settings } from "./settings";
import { shrink } from "./shrink";

/** This many aborted runs in a row mean that the environment is broken, for example the API server. */
const MOST_BROKEN = 10;

const results = new Results<Row>(process.env.RESULTS_KEY);

/** Returns a message for each failed sequence. */
export async function explore(settings: Settings, say: (line: string) => void): Promise<string[]> {
    const failures: string[] = [];
    const end = Date.now() + settings.minutes * 60_000;
    const seeds = seedsToRun(settings, results.values());
    let broken = 0;
    const worker = async () => {
        // The workers share one generator, so a `break` ends the loop for all of them.
        for (const seed of seeds) {
            const sequence = settings.sequences?.[seed - settings.seed] ?? generate(seed, ACTIONS);
            const { failure, brokeOff } = await answer(seed, sequence, settings, say);
            if (failure) {
                failures.push(failure);
            }
            broken = brokeOff ? broken + 1 : 0;
            if (broken === MOST_BROKEN || Date.now() >= end) {
                break;
            }
        }
    };
    await Promise.all(Array.from({ length: settings.jobs }, worker));
    summarize(results.values()).forEach((line) => say(line));
    return failures;
}

interface Answer {
    /** The failure message, if the sequence failed. */
    failure?: string;
    brokeOff?: boolean;
}

/** Runs one sequence, and shrinks it if it fails. */
async function answer(
    seed: number,
    sequence: Sequence,
    settings: Settings,
    say: (line: string) => void,
): Promise<Answer> {
    const outcome = await run(sequence);
    const { violations, excused, seconds, acknowledged, steps, report } = outcome;
    say(
        `seed ${seed}: ${seconds.toFixed(0)} s, ${acknowledged} writes, ${verdictOf(violations)}${excused ? ` (manual remediation: ${excused})` : ""}`,
    );
    const row = { seed, actions: steps, acknowledged, excused, violations };
    saveReport(`explore-${seed}`, `${print(sequence)}\n\n${report}`);
    if (violations.length === 0) {
        results.set(String(seed), row);
        return {};
    }
    const shortest = await shorten(seed, sequence, violations, settings, say);
    results.set(String(seed), { ...row, shortest: shortest && print(shortest) });
    const again = settings.sequences ? "--sequence FILE" : `--seed ${seed} --count 1`;
    const lines = violations.map(({ rule, what }) => `  ${rule}: ${what}`);
    const shown = shortest ? `the shortest failing sequence:\n${print(shortest)}` : `the sequence:\n${print(sequence)}`;
    return {
        failure: [`seed ${seed} (rerun with ${again})`, ...lines, shown].join("\n"),
        brokeOff: violations.some(({ rule }) => rule === BROKE_OFF),
    };
}

async function shorten(
    seed: number,
    sequence: Sequence,
    violations: Violation[],
    { shrinkMinutes }: Settings,
    say: (line: string) => void,
): Promise<Sequence | undefined> {
    const rules = new Set(violations.map(({ rule }) => rule));
    const end = Date.now() + shrinkMinutes * 60_000;
    const shouldContinue = () => Date.now() < end;
    if (!shouldContinue()) {
        return undefined;
    }
    const fails = async (shorter: Sequence) => {
        const found = await run(shorter);
        const stillFails = found.violations.some(({ rule }) => rules.has(rule));
        if (stillFails) {
            say(`seed ${seed}: ${shorter.steps.length} steps still fail`);
        }
        return stillFails;
    };
    return shrink(sequence, fails, shouldContinue);
}

const verdictOf = (violations: Violation[]) =>
    violations.length === 0 ? "ok" : `FAILED: ${violations.map(({ rule, what }) => `${rule} (${what})`).join("; ")}`;
