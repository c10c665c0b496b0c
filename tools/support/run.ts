/** Runs other programs, and either shows or collects their output. */
import { spawn, type ChildProcess, type SpawnOptions, type StdioOptions } from "child_process";

import { signalGroup } from "./signal";

export interface Outcome {
    status: number;
    stdout: string;
    stderr: string;
}

export interface RunOptions {
    cwd?: string;
    env?: NodeJS.ProcessEnv;
    /** Milliseconds after which the program and its process group are killed. */
    timeout?: number;
    input?: string;
    /** Called for each complete line of standard error. */
    onLine?: (line: string) => void;
}

/** Runs a program and returns its status and output. Rejects only if the program cannot be started. */
export function collect(argv: string[], options: RunOptions = {}): Promise<Outcome> {
    return new Promise((resolve, reject) => {
        const child = start(argv, { cwd: options.cwd, env: options.env, stdio: "pipe", detached: true });
        const outcome: Outcome = { status: 1, stdout: "", stderr: "" };
        let line = "";
        child.stdout!.on("data", (data: Buffer) => (outcome.stdout += data));
        child.stderr!.on("data", (data: Buffer) => {
            outcome.stderr += data;
            const lines = (line + data).split("\n");
            line = lines.pop()!;
            lines.forEach((each) => options.onLine?.(each));
        });
        const kill = () => signalGroup(child.pid, "SIGKILL");
        const timer = options.timeout ? setTimeout(kill, options.timeout) : undefined;
        // The child has its own process group so that a timeout kills all of it. It must also end when this process
        // exits.
        process.once("exit", kill);
        child.on("error", reject);
        child.on("close", (status) => {
            clearTimeout(timer);
            process.removeListener("exit", kill);
            resolve({ ...outcome, status: status ?? 1 });
        });
        feed(child, options.input);
    });
}

export interface ShowOptions {
    cwd?: string;
    env?: NodeJS.ProcessEnv;
    /** Called with the process ID. */
    onStart?: (pid: number) => void;
    /** A file descriptor that receives the output instead of the terminal. */
    output?: number;
}

/** Signals within this time count as one stop request, because the terminal, the shell and npm each forward it. */
const ONE_REQUEST_MS = 2000;

/**
 * Runs a program attached to the terminal and returns its status. A stop request reaches it exactly once, because a
 * second one makes the Pulumi engine abandon its operations. With a terminal, Ctrl-C reaches the program directly.
 * Without one, the program has its own process group and signals are forwarded to it.
 */
export function show(argv: string[], { cwd, env, onStart, output }: ShowOptions = {}): Promise<number> {
    return new Promise((resolve, reject) => {
        const detached = !process.stdin.isTTY;
        const stdio: StdioOptions = output === undefined ? "inherit" : ["ignore", output, output];
        const child = start(argv, { cwd, env, stdio, detached });
        onStart?.(child.pid ?? 0);
        let last = 0;
        const forward = (signal: NodeJS.Signals) => {
            if (Date.now() - last > ONE_REQUEST_MS && (detached || signal !== "SIGINT")) {
                child.kill(signal);
            }
            last = Date.now();
        };
        process.on("SIGINT", forward).on("SIGTERM", forward);
        child.on("error", reject);
        child.on("close", (status) => {
            process.removeListener("SIGINT", forward).removeListener("SIGTERM", forward);
            resolve(status ?? 130);
        });
    });
}

/** Like {@link collect}, but returns standard output, and throws with the end of the output if the status is not 0. */
export async function must(argv: string[], options: RunOptions = {}): Promise<string> {
    const { status, stdout, stderr } = await collect(argv, options);
    if (status !== 0) {
        const end = (stderr.trim() || stdout.trim()).split("\n").slice(-15).join("\n");
        throw new Error(`\`${argv.join(" ")}\` failed with status ${status}:\n${end}`);
    }
    return stdout;
}

const start = (argv: string[], options: SpawnOptions) => spawn(argv[0]!, argv.slice(1), options);

/** Writes a program's standard input. The program may exit without reading it; only its status matters. */
export function feed(child: ChildProcess, input?: string | Buffer): void {
    child.stdin!.on("error", () => undefined);
    child.stdin!.end(input);
}
