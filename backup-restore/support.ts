/** The environment, the log, failures and timers. scripts/backup/archiver.sh and the pod template set the variables. */
import { createHash } from "crypto";
import * as fs from "fs";
import * as path from "path";
import { pipeline } from "stream/promises";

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

export const secretPath = (...parts: string[]): string => path.join(process.env.SECRETS_DIR ?? "/secrets", ...parts);

export const statusPort = (): number => Number(process.env.STATUS_PORT ?? variable("METRICS_PORT"));

export const formatTime = (time: number): string => new Date(time).toISOString();

/** Like `formatTime`, without the fraction of a second. */
export const formatSeconds = (time: number): string => formatTime(time).replace(/\.\d+/, "");

export async function hashFile(file: string, algorithm = "sha256"): Promise<string> {
    const hash = createHash(algorithm);
    await pipeline(fs.createReadStream(file, { highWaterMark: 1 << 20 }), hash);
    return hash.digest("hex");
}

export function log(text: string): void {
    process.stderr.write(`${new Date().toISOString()} ${text}\n`);
}

export const errorMessage = (error: unknown): string => (error instanceof Error ? error.message : String(error));

/**
 * `code` is the cause of a backup's failure, such as `store`, `key` or `hash`, which is one word for alerts. A request to the store may
 * also have `missing`, `timeout`, `refused`, `unavailable` or `internal`.
 */
export class Failure extends Error {
    constructor(
        readonly code: string,
        message: string,
    ) {
        super(message);
    }
}

/** A `catch` handler that gives a failed request to the store the cause that its step reports. Other errors pass unchanged. */
export const blaming =
    (cause: string) =>
    (error: unknown): never => {
        const isOfRequest = error instanceof Failure && ["store", "missing", "timeout"].includes(error.code);
        throw isOfRequest ? new Failure(cause, error.message) : error;
    };

/** A `catch` handler that ignores an error whose message matches the pattern, and rethrows any other. */
export const ignoring = (pattern?: RegExp) => (error: unknown) => {
    if (!pattern?.test(errorMessage(error))) {
        throw error;
    }
    return undefined;
};

/** Rejects with the signal's reason once that is aborted. The work itself goes on. */
export function unlessAborted<T>(work: Promise<T>, signal?: AbortSignal): Promise<T> {
    return new Promise((resolve, reject) => {
        work.then(resolve, reject);
        signal?.throwIfAborted();
        signal?.addEventListener("abort", () => reject(signal.reason as Error));
    });
}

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
