/**
 * The store's operations. They run in the courier, which has the credentials, and client.ts calls them by name. Each takes a request
 * and a context, and yields its results. Paths are relative to the store's directory for the cluster's name.
 */
import { createHash } from "crypto";
import * as fs from "fs";
import * as path from "path";

import { encryptionKeyId, withoutKey } from "../catalogue/histories";
import type { StoredFile } from "../catalogue/names";
import { MINUTE, variable, workPath } from "../support";
import { rclone, refuseEscapes, remoteName, storeRoot, type Context, type LogEntry } from "./rclone";
import { runStep } from "./scripts";
import { StoreError } from "./wire";

export interface Listing {
    directory: string;
    depth?: number;
    /** If set, only the files in these subdirectories are listed, and `depth` is ignored. */
    only?: string[];
}

async function* list({ directory, depth = 1, only }: Listing, context: Context): AsyncGenerator<StoredFile[]> {
    const scope = only ? ["--max-depth=2", "--files-only", "--include-from=-"] : [`--max-depth=${depth}`];
    const args = ["lsf", "--format=sp", "--recursive", ...scope, remoteName(directory)];
    const input = only?.map((name) => `/${name}/*`);
    try {
        for await (const lines of rclone(context, "list", args, { input })) {
            yield parseFiles(lines, directory);
        }
    } catch (error) {
        if (!(error instanceof StoreError && error.code === "missing")) {
            throw error;
        }
        if (!(await detectRealDirectories(context))) {
            const cause = "the store answers 404. Check the bucket's name and the endpoint";
            throw new StoreError("store", `cannot list files in ${remoteName("")}: ${cause}`);
        }
    }
}

const parseFiles = (lines: string, directory: string): StoredFile[] =>
    Array.from(lines.matchAll(/^(-?\d+);(.+)$/gm), ([, size, name]) => ({
        path: path.join(directory, name!),
        size: Number(size),
    }));

/** Yields what it can read of the backups of all clusters. Other directories of a volume or a bucket may be forbidden. */
async function* listNeighbors(_: undefined, context: Context): AsyncGenerator<StoredFile[]> {
    const args = ["lsf", "--format=sp", "--recursive", "--files-only", "--include=/*/*/*.{db*,json}", storeRoot()];
    try {
        for await (const lines of rclone(context, "list", args)) {
            yield parseFiles(lines, "");
        }
    } catch (error) {
        if (!(error instanceof StoreError && (error.code === "missing" || FORBIDDEN.test(error.message)))) {
            throw error;
        }
    }
}

const FORBIDDEN = /\b403\b|Authorization|denied/i;

/** Only a volume and Azure's hierarchical namespace lack a directory without files. A SAS may forbid listing its container. */
async function detectRealDirectories(context: Context): Promise<boolean> {
    if (path.isAbsolute(storeRoot())) {
        return true;
    }
    const container = variable("DESTINATION").split("/")[0]!;
    return (
        process.env.RCLONE_CONFIG_STORE_TYPE === "azureblob" &&
        runToEnd(rclone(context, "list", ["lsf", "--dirs-only", container])).then(
            () => true,
            (error: Error) => FORBIDDEN.test(error.message),
        )
    );
}

export interface Upload {
    target: string;
    /** How many milliseconds the upload may stall before it fails. The caller retries it. */
    patience?: number;
    /** Whether an earlier attempt may have stored the file, which the store may then refuse to overwrite. */
    isRetry?: boolean;
}

/** Uploads the input with a single request to the store. The verification reads it back later. */
async function put({ target, patience = MINUTE, isRetry = false }: Upload, context: Context): Promise<void> {
    const name = path.basename(target);
    const files = path.join(context.directory, "files");
    const remote = remoteName(path.dirname(target));
    // From a file, rclone sends the checksum that a bucket with Object Lock requires.
    fs.mkdirSync(files);
    await fs.promises.writeFile(path.join(files, name), context.input);
    const sealed = process.env.ENCRYPTED_WITH ? { key: "current", remote } : undefined;
    const destination = sealed ? "sealed:" : remote;
    const once = ["--retries=1", "--low-level-retries=1", `--timeout=${patience}ms`, `--contimeout=${patience}ms`];
    const copy = (...args: string[]) =>
        runToEnd(rclone(context, "put", ["copy", ...once, ...args], { sealed, input: [name], timeout: MINUTE }));
    const checkStored = async () => {
        const back = path.join(context.directory, "back");
        await copy("--no-traverse", "--files-from-raw=-", destination, back);
        return fs.readFileSync(path.join(back, name)).equals(fs.readFileSync(path.join(files, name)));
    };
    try {
        await copy("--no-check-dest", "--s3-no-head", "--s3-no-head-object", files, destination);
    } catch (error) {
        if (!isRetry || !(await checkStored().catch(() => false))) {
            throw error;
        }
    }
}

const UNDECRYPTABLE =
    /failed to authenticate decrypted block|bad magic string|too short to be encrypted|truncated block header/;
const IN_COLD_STORAGE = /InvalidObjectState|restore first|archive tier|BlobArchived/;

/** Whether the error is permanent and about this file alone. A segment in cold storage is intact, so it does not count. */
const isUnreadable = ({ msg, object = "" }: LogEntry): boolean =>
    UNDECRYPTABLE.test(msg) || (IN_COLD_STORAGE.test(msg) && object.endsWith(".json"));

/** Yields the decrypted content of each file in order. It is empty if the file is unreadable, and undefined if it does not exist. */
async function* get(
    { paths, isFromRoot }: { paths: string[]; isFromRoot?: boolean },
    context: Context,
): AsyncGenerator<Buffer | undefined> {
    const files = path.join(context.directory, "files");
    refuseEscapes(paths);
    const remote = isFromRoot ? storeRoot() : remoteName("");
    const unreadable = new Set<string | undefined>();
    const onLog = (entry: LogEntry) => {
        if (isUnreadable(entry)) {
            unreadable.add(entry.object);
        }
    };
    for (const key of new Set(paths.map(encryptionKeyId))) {
        const names = paths.filter((file) => encryptionKeyId(file) === key).map(withoutKey);
        const sealed = key ? { key, remote } : undefined;
        const options = ["--no-traverse", "--transfers=8", "--buffer-size=0", "--files-from-raw=-"];
        const args = ["copy", ...options, key ? "sealed:" : remote, files];
        const copy = (input: string[]) => runToEnd(rclone(context, "get", args, { input, sealed, onLog }));
        await copy(names).catch(async (error: unknown) => {
            const others = names.filter((file) => !unreadable.has(file));
            if (others.length === names.length) {
                throw error;
            }
            if (others.length > 0) {
                await copy(others);
            }
        });
    }
    for (const name of paths.map(withoutKey)) {
        const file = path.join(files, name);
        yield unreadable.has(name) ? Buffer.of() : fs.existsSync(file) ? fs.readFileSync(file) : undefined;
    }
}

async function remove({ paths }: { paths: string[] }, context: Context): Promise<void> {
    refuseEscapes(paths);
    const args = ["delete", "--no-traverse", "--files-from-raw=-", remoteName("")];
    await runToEnd(rclone(context, "delete", args, { input: paths, timeout: 20 * MINUTE }));
}

/** The fingerprints of the encryption keys that the Secret has now, as archive_fingerprint computes them. */
async function* keys(): AsyncGenerator<string> {
    const directory = path.join(process.env.SECRETS_DIR ?? "/secrets", "backup-key");
    const names = fs.existsSync(directory) ? fs.readdirSync(directory) : [];
    for (const file of names.map((name) => path.join(directory, name))) {
        if (!path.basename(file).startsWith(".") && fs.statSync(file, { throwIfNoEntry: false })?.isFile()) {
            const key = (await fs.promises.readFile(file, "latin1")).replace(/[\r\n]/g, "");
            yield createHash("sha256").update(key, "latin1").digest("hex").slice(0, 16);
        }
    }
}

const STEPS = ["check", "check-writer", "copy", "publish"] as const;

interface StepRequest {
    step: (typeof STEPS)[number];
    /** The step's work directory, from `inDirectory`. */
    directory: string;
}

/** Runs a step of a backup. It is not aborted if the client disconnects, so it leaves no partial upload. */
async function step({ step, directory }: StepRequest): Promise<void> {
    const env = {
        RESULTS_NAME: process.env.BASE_RESULTS ?? "",
        // The archiver decides which of its bases to delete, and a safety backup must not expire the rollback's source.
        ...(step === "check" ? { BEFORE_ROLLBACK: "yes" } : { RETENTION: "bucket" }),
        // Only a scheduled backup may resume that Job.
        VOLUME_JOB: "",
    };
    if (!STEPS.includes(step)) {
        throw new StoreError("refused", `${step} is no step of this container`);
    }
    await runStep(step, workPath("archiver", path.basename(directory)), env);
}

interface FetchRequest {
    /** The snapshot's path from the store's root. */
    file: string;
    /** The fingerprint of its encryption key, or "". */
    key: string;
    /** The directory for snapshot.db, from `inDirectory`. */
    directory: string;
}

/** Downloads and unpacks a snapshot. */
async function fetch({ file, key, directory }: FetchRequest): Promise<void> {
    refuseEscapes([file]);
    const env = { BACKUP_FILE: file, KEY_FINGERPRINT: key, RESULTS_NAME: "" };
    await runStep("fetch", workPath("archiver", path.basename(directory)), env);
}

const stop = (): Promise<void> => process.exit(0);

async function runToEnd(output: AsyncIterator<string>): Promise<void> {
    while (!(await output.next()).done) {
        // Only a listing prints anything.
    }
}

export const OPERATIONS = { list, listNeighbors, put, get, fetch, delete: remove, keys, step, stop };
