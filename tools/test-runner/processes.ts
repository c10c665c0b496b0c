/** Starts each program in its own process group, so that a stop request reaches all of its processes exactly once. */
import { spawn } from "child_process";

import { CHECKOUT } from "../support/paths";
import { say } from "../support/progress";
import { signalGroup } from "../support/signal";

/** The time between SIGTERM and SIGKILL. */
const GRACE_MS = 10_000;
/** Signals within this time count as one request, because the terminal, the shell and npm each forward it. */
const ONE_REQUEST_MS = 2000;

export interface Started {
    /** Resolves to the exit status. */
    ended: Promise<number>;
    stop(): void;
}

/** Tracks whether a stop was requested, and stops the running programs. */
export class Stopping {
    requested = false;
    /** Resolves when a stop is requested. */
    private readonly request: Promise<void>;
    private readonly running = new Set<() => void>();
    private announce = () => {};
    private last = 0;

    constructor() {
        this.request = new Promise((resolve) => (this.announce = resolve));
    }

    /**
     * Runs `work`. Meanwhile, SIGINT and SIGTERM stop the programs from {@link start}. A second request exits without
     * cleanup.
     */
    async during<T>(work: () => Promise<T>): Promise<T> {
        const onSignal = (signal: NodeJS.Signals) => {
            if (this.requested && Date.now() - this.last > ONE_REQUEST_MS) {
                process.exit(130);
            }
            this.last = Date.now();
            if (!this.requested) {
                say(`\n${signal}: stopping the tests and cleaning up`);
                this.stop();
            }
        };
        process.on("SIGINT", onSignal).on("SIGTERM", onSignal);
        try {
            return await work();
        } finally {
            process.removeListener("SIGINT", onSignal).removeListener("SIGTERM", onSignal);
        }
    }

    /** The result of `work`, or an error as soon as a stop is requested. `work` itself is not cancelled. */
    async unlessStopped<T>(work: () => Promise<T>): Promise<T> {
        const result = this.requested ? undefined : await Promise.race([work(), this.request]);
        if (this.requested) {
            throw new Error("it was stopped");
        }
        return result as T;
    }

    stop(): void {
        this.requested = true;
        this.announce();
        this.running.forEach((stop) => stop());
    }

    /** Starts a program. `output` is a file descriptor that receives its output instead of the terminal. */
    start(argv: string[], options: { cwd: string; env: NodeJS.ProcessEnv; output?: number }): Started {
        const { cwd, env, output } = options;
        const shown = output ?? "inherit";
        const child = spawn(argv[0]!, argv.slice(1), { cwd, env, stdio: ["ignore", shown, shown], detached: true });
        const kill = (signal: NodeJS.Signals) => signalGroup(child.pid, signal);
        const killNow = () => kill("SIGKILL");
        let late: NodeJS.Timeout | undefined;
        const stop = () => {
            kill("SIGTERM");
            late ??= setTimeout(killNow, GRACE_MS);
        };
        this.running.add(stop);
        process.once("exit", killNow);
        const ended = new Promise<number>((resolve, reject) => {
            child.on("error", reject);
            child.on("close", (status) => resolve(status ?? 130));
        }).finally(() => {
            clearTimeout(late);
            this.running.delete(stop);
            process.removeListener("exit", killNow);
        });
        return { ended, stop };
    }
}

/**
 * Runs one program until it exits or a stop is requested. A sandbox stops only if its whole process group is signalled.
 */
export function runAlone({ argv, env }: { argv: string[]; env: NodeJS.ProcessEnv }): Promise<number> {
    const stopping = new Stopping();
    return stopping.during(() => stopping.start(argv, { cwd: CHECKOUT, env }).ended);
}
