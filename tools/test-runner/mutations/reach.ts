/** Which tests see which guard say what; recorded once for each test file, and again when it or a script changes. */
import * as fs from "fs";
import * as path from "path";

import { SANDBOX_ROOT } from "../../../tests/support/shell/sandbox";
import { inParallel } from "../../support/parallel";
import { cacheDirectory } from "../../support/paths";
import { say } from "../../support/progress";
import { hashOf, hashOfScripts, scripts, testFiles } from "./files";
import { findGuards } from "./guards";
import { instrument } from "./instrument";
import type { Runner } from "./runner";
import type { Unit } from "./units";

export type FileUnit = Unit & { file: string };

/** What decides what is noted. */
const MAKERS = ["syntax.ts", "guards.ts", "instrument.ts"].map((name) => `tools/test-runner/mutations/${name}`);
const NOTES = path.join(SANDBOX_ROOT, "notes");
/** Far longer than any shell takes. */
const SECONDS = 120;

/** The units of all test files. Errors: a test fails without any mutant, so that it could only tell lies about them. */
export async function reach(runners: Runner[]): Promise<FileUnit[]> {
    const units: FileUnit[] = [];
    const folder = cacheDirectory("mutations", `reach-${hashOfScripts()}`);
    fs.mkdirSync(folder, { recursive: true });
    let noting: Promise<Record<string, string>> | undefined;
    await inParallel(testFiles(), runners.length, async (file, job) => {
        const cached = path.join(folder, `${hashOf(...MAKERS, file)}.json`);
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
    say(`- what ${file} reaches`);
    const { failure, units } = await runner.run({ files: [file], seconds: SECONDS, notes: NOTES }, noting);
    if (failure) {
        throw new Error(`"${failure.title}" of ${file} fails with scripts that only note what they do`);
    }
    return units;
}
