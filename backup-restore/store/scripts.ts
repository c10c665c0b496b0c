/** Runs the scripts in scripts/backup/, each with a work directory of its own. Both containers use this module. */
import { spawn, type ChildProcessWithoutNullStreams, type SpawnOptions } from "child_process";
import { once } from "events";
import * as fs from "fs";
import * as path from "path";

import { HOUR, variable, workPath } from "../support";
import { StoreError } from "./wire";

const RM_RF = { recursive: true, force: true, maxRetries: 3 };

/** The directories to delete on exit, so that an interrupted command leaves no copy of the database behind. */
const directories = new Set<string>();
process.on("exit", () => directories.forEach((directory) => fs.rmSync(directory, RM_RF)));

/** Runs `work` with an empty directory that both containers can use. */
export async function inDirectory<T>(work: (directory: string) => Promise<T>): Promise<T> {
    fs.mkdirSync(workPath("archiver"), { recursive: true });
    const directory = fs.mkdtempSync(workPath("archiver", "work-"));
    directories.add(directory);
    return work(directory).finally(() => fs.promises.rm(directory, RM_RF).then(() => directories.delete(directory)));
}

export function startScript(
    name: string,
    directory: string,
    args: string[],
    env: NodeJS.ProcessEnv,
    options: Pick<SpawnOptions, "timeout" | "signal" | "detached">,
): ChildProcessWithoutNullStreams {
    const own = { WORK_DIR: directory, STATE_DIR: `${directory}/state`, TERMINATION_LOG: `${directory}/error` };
    return spawn("sh", [path.join(variable("SCRIPTS_DIR"), `backup/${name}.sh`), ...args], {
        env: { ...process.env, ...own, ...env },
        ...options,
    });
}

/** Reads the failure that a script's step_fail recorded in this directory. */
export function readFailure(directory: string): StoreError | undefined {
    const text = fs.existsSync(`${directory}/error`) ? fs.readFileSync(`${directory}/error`, "utf8") : "";
    const [, cause, message] = /^([a-z-]+): (.*)/.exec(text) ?? [];
    return message === undefined ? undefined : new StoreError(cause!, message);
}

/** Runs a step of a scheduled backup or of a restore. */
export async function runStep(step: string, directory: string, env: NodeJS.ProcessEnv): Promise<void> {
    const child = startScript(step, directory, [], env, { detached: true, timeout: HOUR });
    let log = "";
    child.stdin.end();
    child.stdout.resume();
    child.stderr.setEncoding("utf8").on("data", (text: string) => (log = (log + text).slice(-300)));
    const [status, signal] = (await once(child, "exit")) as [number | null, string | null];
    try {
        // Kill the process group, because verify.sh leaves its etcd running until its container exits.
        process.kill(-child.pid!, "SIGKILL");
    } catch {
        // The group has no process left.
    }
    if (status !== 0) {
        const crash = `step ${step} ended with ${signal ?? `status ${status!}`}: ${log.replace(/\s+/g, " ").trim()}`;
        throw readFailure(directory) ?? new StoreError("internal", crash);
    }
}
