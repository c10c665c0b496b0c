/**
 * Records which guard results each test observes. The record is cached per test file until that file or a script
 * changes.
 */
import * as fs from "fs";
import * as path from "path";

import { SANDBOX_ROOT } from "../sandbox";
import { inParallel } from "../../support/parallel";
import { cacheDirectory } from "../../support/paths";
import { say } from "../../support/progress";
import { hashOf, hashOfScripts, scripts, testFiles } from "./files";
import { findGuards } from "./guards";
import { instrument } from "./instrument";
import type { Runner } from "./runner";
import type { Unit } from "./units";

export type FileUnit = Unit & { file: string };

/** The source files that affect the record, and are therefore part of the cache key. */
const MAKERS = ["syntax.ts", "guards.ts", "instrument.ts"].map((name) => `tools/test-runner/mutations/${name}`);
const NOTES = path.join(SANDBOX_ROOT, "notes");
/** Far longer than any shell takes. */
const SECONDS = 120;

/**
 * Returns the units of all test files. Throws if a test fails without a mutant, because its results would be
 * meaningless.
 */
export async function reach(runners: Runner[]): Promise<FileUnit[]> {
    const units: FileUnit[] = [];
    const directory = cacheDirectory("mutations", `reach-${hashOfScripts()}`);
    fs.mkdirSync(directory, { recursive: true });
    let noting: Promise<Record<string, string>> | undefined;
    await inParallel(testFiles(), runners.length, async (file, job) => {
        const cached = path.join(directory, `${hashOf(...MAKERS, file)}.json`);
        if (!fs.existsSync(cached)) {
            fs.writeFileSync(
                cached,
                JSON.stringify(await record(file, await (noting ??= instrumented()), runners[job]!)),
            );
        }
        units.push(...(JSON.parse(fs.readFileSync(cached, "utf8")) as Unit[]).map((unit) => ({ ...unit, file })));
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
