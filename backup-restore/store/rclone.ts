/** Runs rclone with the store's credentials. A script loads them for each call, so a rotated Secret needs no restart. */
import { once } from "events";
import { createInterface } from "readline";

import { MINUTE, SECOND, variable } from "../support";
import { readFailure, startScript } from "./scripts";
import { StoreError } from "./wire";

/** rclone's exit code if a directory does not exist. */
const NOT_FOUND = 3;

/** The resources that server.ts provides for one request. */
export interface Context {
    /** An empty directory, which is deleted after the request. */
    directory: string;
    /** The content that the client sends. */
    input: AsyncIterable<Buffer>;
    /** Aborted when the client disconnects. */
    signal: AbortSignal;
}

/** A line of rclone's log. `object` is the path of the file that it is about. */
export interface LogEntry {
    msg: string;
    object?: string;
}

interface Options {
    /** Lines for standard input. */
    input?: string[];
    /** Makes the remote `sealed:` show the files in `remote` decrypted. `key` is a fingerprint, or `current`. */
    sealed?: { key: string; remote: string };
    timeout?: number;
    onLog?: (entry: LogEntry) => void;
}

/** The directory that holds a directory for each cluster name. It ends with a slash. */
export const storeRoot = (): string => variable("DESTINATION").replace(/\/?$/, "/");

/** Throws if a path leads out of the directory that it is relative to. */
export function refuseEscapes(paths: string[]): void {
    const outside = paths.find((each) => /(^|\/)\.\.(\/|$)|[\r\n]/.test(each));
    if (outside !== undefined) {
        throw new StoreError("refused", `${outside} is outside this cluster's directory`);
    }
}

/** Returns rclone's name for a directory of the cluster. */
export function remoteName(directory: string): string {
    refuseEscapes([directory]);
    const root = `${storeRoot()}${variable("SET_NAME")}`;
    return directory === "" ? root : `${root}/${directory}`;
}

/** Yields rclone's output in chunks of whole lines. `verb` names the operation in error messages. */
export async function* rclone(
    { directory, signal }: Context,
    verb: string,
    args: string[],
    { input = [], sealed, timeout = 10 * MINUTE, onLog }: Options = {},
): AsyncGenerator<string> {
    const all = [sealed?.key ?? "", sealed?.remote ?? "", "--use-json-log", ...args];
    const child = startScript("rclone", directory, all, { RESULTS_NAME: "" }, { timeout, signal });
    const closed = once(child, "close").catch(() => [null]);
    let lastError = "rclone gave no reason";
    let rest = "";
    createInterface({ input: child.stderr }).on("line", (line) => {
        const entry = parseLogEntry(line);
        if (entry) {
            lastError = entry.msg;
            onLog?.(entry);
        }
    });
    child.stdin.on("error", () => {}).end(input.map((line) => `${line}\n`).join(""));
    for await (const chunk of child.stdout.setEncoding("utf8") as AsyncIterable<string>) {
        const end = chunk.lastIndexOf("\n") + 1;
        yield end > 0 ? rest + chunk.slice(0, end) : "";
        rest = end > 0 ? chunk.slice(end) : rest + chunk;
    }
    const [status] = (await closed) as [number | null];
    if (status !== 0) {
        const reason = child.killed ? `rclone timed out after ${timeout / SECOND} s` : withAdvice(shorten(lastError));
        const code = child.killed ? "timeout" : status === NOT_FOUND ? "missing" : "store";
        throw readFailure(directory) ?? new StoreError(code, `cannot ${verb} files in ${remoteName("")}: ${reason}`);
    }
}

function parseLogEntry(line: string): LogEntry | undefined {
    try {
        const entry = JSON.parse(line) as LogEntry;
        return typeof entry.msg === "string" ? entry : undefined;
    } catch {
        return undefined;
    }
}

/** Must match store_error in scripts/backup/lib/store.sh. */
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
