/** The environment, the log and timers. scripts/backup/archiver.sh and the pod template set the variables. */
import * as path from "path";

export const SECOND = 1000;
export const MINUTE = 60_000;
export const HOUR = 3_600_000;
export const DAY = 86_400_000;

export function variable(name: string): string {
    const value = process.env[name];
    if (!value) {
        throw new Error(`the variable ${name} is not set`);
    }
    return value;
}

/** A path in the directory that the pod's containers share. */
export const workPath = (...parts: string[]): string => path.join(process.env.WORK_DIR ?? "/work", ...parts);

export const statusPort = (): number => Number(process.env.STATUS_PORT ?? variable("METRICS_PORT"));

export const formatTime = (time: number): string => new Date(time).toISOString();

export function log(text: string): void {
    process.stderr.write(`${new Date().toISOString()} ${text}\n`);
}

export const errorMessage = (error: unknown): string => (error instanceof Error ? error.message : String(error));

/** A `catch` handler that ignores an error whose message matches the pattern, and rethrows any other. */
export const ignoring = (pattern?: RegExp) => (error: unknown) => {
    if (!pattern?.test(errorMessage(error))) {
        throw error;
    }
    return undefined;
};

/** A timer on the monotonic clock. Without a duration, it is due at once. */
export class Timer {
    private end = 0;

    constructor(milliseconds = 0) {
        this.set(milliseconds);
    }

    get isDue(): boolean {
        return performance.now() >= this.end;
    }

    set(milliseconds: number): void {
        this.end = performance.now() + milliseconds;
    }
}

/** The last error of a recurring task. It is logged when it changes, and shown in the status until the task succeeds. */
export class LastError {
    text?: string;

    constructor(private readonly task: string) {}

    report(error: unknown): void {
        const text = `cannot ${this.task}: ${errorMessage(error)}`;
        if (text !== this.text) {
            log(text);
        }
        this.text = text;
    }

    clear(): void {
        this.text = undefined;
    }
}
