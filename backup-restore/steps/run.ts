/** Runs the steps of a backup, which contract.ts lists. A snapshot in the store is a backup only once the last step has written its manifest. */
import { BACKUP_STEPS, type BackupStep } from "../contract";
import { call } from "../store/client";
import { errorMessage, Failure, unlessAborted } from "../support";
import { copy } from "./copy";
import { publish } from "./publish";
import { readRecord, writeRecord, type BackupRequest, type StepContext } from "./records";
import { recordFailure, recordStep } from "./results";
import { save } from "./save";
import { verify } from "./verify";

/** `cause` is the code of a failure that has none of its own. */
const STEPS: Record<BackupStep, { run: (context: StepContext) => Promise<string | void>; cause: string }> = {
    save: { run: save, cause: "save" },
    copy: { run: copy, cause: "upload" },
    verify: { run: verify, cause: "restore" },
    publish: { run: publish, cause: "publish" },
};

/** Runs one step in this container, and reports it. It returns the step's message, if any, or throws a `Failure`. */
export async function runStep(step: BackupStep, context: StepContext): Promise<string | void> {
    const recording = recordStep(step);
    try {
        return await unlessAborted(STEPS[step].run(context), context.signal);
    } catch (error) {
        const failure = explain(error, STEPS[step].cause);
        await recordFailure(failure);
        throw failure;
    } finally {
        await recording;
    }
}

function explain(error: unknown, cause: string): Failure {
    const isDiskFull = (error as NodeJS.ErrnoException).code === "ENOSPC";
    const code = error instanceof Failure ? error.code : isDiskFull ? "room" : cause;
    const text = `${isDiskFull ? "the node's disk is full: " : ""}${errorMessage(error)}`;
    // A full store may have lost expired backups, and its message says so.
    const hint = code === "full" ? "" : ". Earlier backups are unchanged. See docs/backups.md, 'When a backup fails'";
    return new Failure(code, `${text}${hint}`);
}

/** Takes a backup in a pod with a courier, which runs the steps that need the store. Returns the backup's name. */
export async function takeBackup(
    directory: string,
    request: BackupRequest,
    onStep?: (step: BackupStep) => void,
): Promise<string> {
    writeRecord(directory, "request", request);
    for (const { name, needs } of BACKUP_STEPS) {
        onStep?.(name);
        if (needs === "store") {
            await call("step", { step: name, directory });
        } else {
            await runStep(name, { directory });
        }
    }
    return readRecord(directory, "save").name;
}
