// How a test asks restore-steps.ts for one step of a restore, through files in the pod's work directory.
import * as fs from "fs";
import * as path from "path";

import { buildSync } from "esbuild";

import type { Situation } from "../../../backup-restore/restore/situation";

export interface StepInput {
    step: "fetch" | "prepare" | "checkLogins" | "prepareSafety" | "backUpSafety";
    /** The source, the URL, or the record of the safety copy. */
    argument?: string;
    request?: string;
    situation?: Partial<Situation>;
}

export interface StepOutcome<T> {
    result?: T;
    /** `CODE: TEXT`. */
    failure?: string;
}

let program: string | undefined;

export const stepsProgram = (): string =>
    (program ??= buildSync({
        entryPoints: [path.join(__dirname, "restore-steps.ts")],
        bundle: true,
        platform: "node",
        tsconfigRaw: "{}",
        write: false,
    }).outputFiles[0]!.text);

/** Returns the PROGRAM_DIR with which scripts/backup/archiver.sh runs the steps. */
export function installSteps(parent: string): string {
    const directory = path.join(parent, "steps");
    fs.mkdirSync(directory, { recursive: true });
    fs.writeFileSync(path.join(directory, "main.js"), stepsProgram());
    return directory;
}

/** `run` starts the program, waits for its end, and returns its log. */
export async function runRestoreStep<T>(
    work: string,
    input: StepInput,
    run: () => Promise<string>,
): Promise<StepOutcome<T>> {
    const outcome = path.join(work, "outcome.json");
    fs.rmSync(outcome, { force: true });
    fs.writeFileSync(path.join(work, "step.json"), JSON.stringify(input));
    const log = await run();
    return fs.existsSync(outcome) ? JSON.parse(fs.readFileSync(outcome, "utf8")) : { failure: log };
}
