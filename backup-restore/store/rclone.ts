/** Runs rclone with the store's credentials, and turns its errors into codes. */
import { spawn } from "child_process";
import { createInterface } from "readline";
import { buffer } from "stream/consumers";

import { Failure, MINUTE, SECOND, variable } from "../support";
import { rcloneEnvironment } from "./credentials";

/** rclone's exit codes if a directory or a file does not exist. */
const NOT_FOUND = [3, 4];
const FULL =
    /no space left|disk quota exceeded|file too big for remaining|QuotaExceeded|StorageFull|InsufficientStorage|StatusCode: 507/i;
export const UNDECRYPTABLE =
    /failed to authenticate decrypted block|bad magic string|too short to be encrypted|truncated block header/;
export const IN_COLD_STORAGE = /InvalidObjectState|restore first|archive tier|BlobArchived/;

/** A line of rclone's log. `object` is the path of the file that it is about. */
export interface LogEntry {
    msg: string;
    object?: string;
}

export interface Options {
    /** Stops rclone. It first aborts a multipart upload, whose parts the bucket would keep without listing them. */
    signal?: AbortSignal;
    /** Lines for standard input. */
    input?: string[];
    /** Further variables, such as those of `sealedRemote`. */
    env?: NodeJS.ProcessEnv;
    timeout?: number;
    onLog?: (entry: LogEntry) => void;
}

/** The directory that holds a directory for each cluster name. It ends with a slash. */
export const storeRoot = (): string => variable("DESTINATION").replace(/\/?$/, "/");

export const isVolume = (): boolean => storeRoot().startsWith("/");

/** Throws if a path leads out of the directory that it is relative to. */
export function refuseEscapes(paths: string[]): void {
    const outside = paths.find((each) => /(^|\/)\.\.(\/|$)|[\r\n]/.test(each));
    if (outside !== undefined) {
        throw new Failure("refused", `${outside} is outside this cluster's directory`);
    }
}

/** Returns rclone's name for a directory of the cluster. */
export function remoteName(directory: string): string {
    refuseEscapes([directory]);
    const root = `${storeRoot()}${variable("SET_NAME")}`;
    return directory === "" ? root : `${root}/${directory}`;
}

/** Yields rclone's output. Its failure says "cannot ACTION", and has the code `timeout`, `full`, `missing` or `store`. */
export async function* rclone(action: string, args: string[], options: Options = {}): AsyncGenerator<Buffer> {
    const { signal, input = [], env, timeout = 10 * MINUTE, onLog } = options;
    signal?.throwIfAborted();
    const child = spawn("rclone", ["--config=", "--use-json-log", ...args], {
        env: { ...rcloneEnvironment(), ...env },
        timeout,
        signal,
    });
    let lastError = "rclone gave no reason";
    let isFull = false;
    child.on("error", ({ message }) => (lastError = message));
    const closed = new Promise<number | null>((resolve) => child.once("close", resolve));
    createInterface({ input: child.stderr }).on("line", (line) => {
        const entry = parseLogEntry(line);
        if (entry) {
            lastError = entry.msg;
            isFull ||= FULL.test(entry.msg);
            onLog?.(entry);
        }
    });
    child.stdin.on("error", () => {}).end(input.map((line) => `${line}\n`).join(""));
    yield* child.stdout;
    const status = await closed;
    signal?.throwIfAborted();
    if (child.killed) {
        throw new Failure("timeout", `cannot ${action}: rclone timed out after ${timeout / SECOND} s`);
    }
    if (status !== 0) {
        const code = isFull ? "full" : NOT_FOUND.includes(status!) ? "missing" : "store";
        throw new Failure(code, `cannot ${action}: ${withAdvice(shorten(lastError))}`);
    }
}

/** Like `rclone`, for output that fits into memory. */
export const runRclone = (...args: Parameters<typeof rclone>): Promise<Buffer> => buffer(rclone(...args));

function parseLogEntry(line: string): LogEntry | undefined {
    try {
        const entry = JSON.parse(line) as LogEntry;
        return typeof entry.msg === "string" ? entry : undefined;
    } catch {
        return undefined;
    }
}

/** The advice comes first, because the results and events cut a long message. */
function withAdvice(error: string): string {
    if (/PermanentRedirect|AuthorizationHeaderMalformed|IllegalLocationConstraint/.test(error)) {
        return `set s3.region to the region of the bucket: ${error}`;
    }
    return /signed by unknown authority|--ca-cert/.test(error)
        ? `the store's Secret needs the key ca.crt, with the PEM certificate of the CA of the store or its proxy: ${error}`
        : error;
}

/** Removes URL signatures and passwords. A long error keeps its start and its end, which has the reason. */
function shorten(error: string): string {
    const text = error
        .replace(/^(Attempt|Failed to) .* errors?( and)?: (last error was: )?| HostID: \S*,/g, "")
        .replace(/sig=[^& "]*/g, "sig=...")
        .replace(/:\/\/[^/ "]*@/g, "://...@")
        .replace(/\s+/g, " ")
        .replace(/[. ]+$/, "");
    return text.length > 400 ? `${text.slice(0, 150)} ... ${text.slice(-245)}` : text;
}
