/**
 * `npm test -- mutations`: mutates each guard of the scripts in turn, and checks that a test of the functions tier
 * fails.
 */
import { inParallel } from "../../support/parallel";
import { cacheDirectory } from "../../support/paths";
import { withLock } from "../../support/lock";
import { duration, say } from "../../support/progress";
import { readResultKey } from "../results/key";
import { Results } from "../results/store";
import { sandboxUnavailable } from "../sandbox";
import { functionsEnvironment } from "../tiers";
import { explanations, stale } from "./explained";
import { scripts, testFiles } from "./files";
import { findGuards } from "./guards";
import { type Mutant, mutantsOf } from "./mutants";
import { type FileUnit, reach } from "./reach";
import { summarize } from "./report";
import { Runner } from "./runner";
import { type Outcome, tryMutant } from "./try";

export interface Options {
    /** A mutant ID, or a prefix of IDs. */
    only?: string;
    /** A comma-separated list of the scripts to mutate. */
    file?: string;
    list?: boolean;
    fresh?: boolean;
    /** How many to try at the same time. */
    jobs?: string;
}

/** All mutants of all scripts. */
export async function allMutants(): Promise<Mutant[]> {
    const mutants: Mutant[] = [];
    for (const { name, text } of scripts()) {
        const guards = await findGuards(name, text);
        mutants.push(...guards.flatMap((guard) => mutantsOf(guard, text)));
    }
    return mutants;
}

/** Returns the exit status: 0 when every mutant was caught or is explained. */
export async function testMutations(options: Options): Promise<number> {
    const all = await allMutants();
    const isOfFile = (id: string) => options.file?.split(",").some((file) => `/${id}`.includes(`/${file}:`)) ?? true;
    const chosen = all.filter(({ id }) => id.startsWith(options.only ?? "") && isOfFile(id));
    if (chosen.length === 0) {
        throw new Error("there is no such mutant; --list shows all of them");
    }
    if (options.list) {
        chosen.forEach(({ id, guard }) => process.stdout.write(`${id}  line ${guard.line}: ${guard.source}\n`));
        return 0;
    }
    const outdated = stale(explanations(), all);
    if (outdated.length > 0) {
        throw new Error(`explained.yaml has entries that match no mutant: ${outdated.join(", ")}`);
    }
    const reason = sandboxUnavailable();
    if (reason) {
        throw new Error(reason);
    }
    return withLock(cacheDirectory("mutations"), "the mutations", () => tryAll(chosen, options));
}

async function tryAll(chosen: Mutant[], options: Options): Promise<number> {
    const env = await functionsEnvironment();
    const runners = Array.from({ length: Number(options.jobs ?? 2) }, () => new Runner(env));
    process.once("exit", () => runners.forEach((runner) => runner.end()));
    process.once("SIGINT", () => process.exit(130)).once("SIGTERM", () => process.exit(143));
    const units = await reach(runners);
    const results = new Results<Outcome>(readResultKey()("mutations", testFiles()));
    if (options.fresh) {
        results.clear();
    }
    const explained = new Set(explanations().map(({ id }) => id));
    const open = chosen.filter((mutant) => !explained.has(mutant.id) && !results.get(mutant.id));
    say(`${chosen.length} mutants, ${open.length} to try`);
    let done = 0;
    await inParallel(open, runners.length, async (mutant, job) => {
        const began = Date.now();
        const outcome = await answer(mutant, units, runners[job]!);
        if (outcome) {
            results.set(mutant.id, outcome);
        }
        const place = `${++done}/${open.length}`;
        say(`${place} ${mutant.id}: ${describe(outcome)} (${duration(Date.now() - began)})`);
    });
    const { survivors, totals } = summarize(chosen, results, explained);
    survivors.forEach((line) => say(line));
    process.stdout.write(`${totals}\n`);
    return survivors.length === 0 ? 0 : 1;
}

/** Retries once after an inconclusive run, because the machine may have been too busy. */
async function answer(mutant: Mutant, units: FileUnit[], runner: Runner): Promise<Outcome | undefined> {
    for (let tries = 2; tries > 0; tries--) {
        try {
            return await tryMutant(mutant, units, runner);
        } catch (error) {
            say(`${mutant.id}: ${(error as Error).message}`);
        }
    }
    return undefined;
}

const describe = (outcome: Outcome | undefined) =>
    !outcome ? "NO ANSWER" : outcome.result === "caught" ? `caught by "${outcome.by}"` : outcome.result.toUpperCase();
