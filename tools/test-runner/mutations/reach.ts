/** Records which guard results each test observes. */
import * as path from "path";

import { SANDBOX_ROOT } from "../sandbox";
import { inParallel } from "../../support/parallel";
import { say } from "../../support/progress";
import { readResultKey } from "../results/key";
import { Results } from "../results/store";
import { scripts, testFiles } from "./files";
import { findGuards } from "./guards";
import { instrument } from "./instrument";
import type { Runner } from "./runner";
import type { Unit } from "./units";

export type FileUnit = Unit & { file: string };

const NOTES = path.join(SANDBOX_ROOT, "notes");
/** Far longer than any shell takes. */
const SECONDS = 120;

/**
 * Returns the units of all test files. Throws if a test fails without a mutant, because its results would be
 * meaningless.
 */
export async function reach(runners: Runner[]): Promise<FileUnit[]> {
    const units: FileUnit[] = [];
    const key = readResultKey();
    let noting: Promise<Record<string, string>> | undefined;
    await inParallel(testFiles(), runners.length, async (file, job) => {
        const results = new Results<Unit[]>(key("reach", [file]));
        if (!results.get(file)) {
            results.set(file, await record(file, await (noting ??= instrumented()), runners[job]!));
        }
        units.push(...results.get(file)!.map((unit) => ({ ...unit, file })));
    });
    return units;
}

async function instrumented(): Promise<Record<string, string>> {
    const texts: Record<string, string> = {};
    for (const { name, text } of scripts()) {
        texts[name] = instrument(text, await findGuards(name, text), NOTES);
    }
    return texts;
}

async function record(file: string, noting: Record<string, string>, runner: Runner): Promise<Unit[]> {
    say(`- recording the guards that ${file} reaches`);
    const { failure, units } = await runner.run({ files: [file], seconds: SECONDS, notes: NOTES }, noting);
    if (failure) {
        throw new Error(`"${failure.title}" of ${file} fails with instrumented scripts, without any mutant`);
    }
    return units;
}
