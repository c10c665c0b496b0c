/**
 * What the archiver can ask of the store. These functions run in the container that has the credentials, and client.ts calls them by
 * name. Each takes a request and a context, and yields its results. Paths are below the directory of the cluster's name.
 */
import { createHash } from "crypto";
import * as fs from "fs";
import * as path from "path";

import { keyOf, withoutKey } from "../catalogue/histories";
import type { StoredFile } from "../catalogue/names";
import { MINUTE, workPath } from "../support";
import { rclone, remoteOf, type Context } from "./rclone";
import { runStep } from "./scripts";
import { StoreError } from "./wire";

export interface Listing {
    directory: string;
    /** How many levels to list. */
    depth?: number;
    /** Lists the files in these subdirectories instead. */
    only?: string[];
}

/** A directory exists only once it has a file, so a missing one is empty. */
async function* list({ directory, depth = 1, only }: Listing, context: Context): AsyncGenerator<StoredFile[]> {
    const scope = only ? ["--max-depth=2", "--files-only", "--include-from=-"] : [`--max-depth=${depth}`];
    const args = ["lsf", "--format=sp", "--recursive", ...scope, remoteOf(directory)];
    const input = only?.map((name) => `/${name}/*`);
    try {
        for await (const lines of rclone(context, "list", args, { input })) {
            const found = lines.matchAll(/^(-?\d+);(.+)$/gm);
            yield Array.from(found, ([, size, name]) => ({ path: path.join(directory, name!), size: Number(size) }));
        }
    } catch (error) {
        if (!(error instanceof StoreError && error.code === "missing")) {
            throw error;
        }
    }
}

/** Uploads the input with a single request to the store. The verification reads it back later. */
async function put({ target }: { target: string }, context: Context): Promise<void> {
    const [files, remote] = [path.join(context.directory, "files"), remoteOf(path.dirname(target))];
    // From a file, rclone sends the checksum that a bucket with Object Lock requires.
    fs.mkdirSync(files);
    await fs.promises.writeFile(path.join(files, path.basename(target)), context.input);
    const sealed = process.env.ENCRYPTED_WITH ? { key: "current", remote } : undefined;
    const args = ["copy", "--no-check-dest", "--s3-no-head", "--s3-no-head-object", files, sealed ? "sealed:" : remote];
    await finished(rclone(context, "put", args, { sealed, timeout: MINUTE }));
}

/** Yields the decrypted content of each file in order, or undefined if it does not exist. */
async function* get({ paths }: { paths: string[] }, context: Context): AsyncGenerator<Buffer | undefined> {
    const [files, remote] = [path.join(context.directory, "files"), remoteOf("", ...paths)];
    for (const key of new Set(paths.map(keyOf))) {
        const input = paths.filter((file) => keyOf(file) === key).map(withoutKey);
        const sealed = key ? { key, remote } : undefined;
        const options = ["--no-traverse", "--transfers=8", "--buffer-size=0", "--files-from-raw=-"];
        await finished(
            rclone(context, "get", ["copy", ...options, key ? "sealed:" : remote, files], { input, sealed }),
        );
    }
    for (const file of paths.map((each) => path.join(files, withoutKey(each)))) {
        yield fs.existsSync(file) ? fs.readFileSync(file) : undefined;
    }
}

async function remove({ paths }: { paths: string[] }, context: Context): Promise<void> {
    const args = ["delete", "--no-traverse", "--files-from-raw=-", remoteOf("", ...paths)];
    await finished(rclone(context, "delete", args, { input: paths, timeout: 20 * MINUTE }));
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

const STEPS = ["copy", "publish", "fetch"] as const;

interface StepRequest {
    step: (typeof STEPS)[number];
    /** The step's work directory, from `inDirectory`. */
    directory: string;
    /** The backup to fetch. */
    name?: string;
}

/** Runs a step of a scheduled backup or of a restore. It runs to its end, so that it leaves no partial upload. */
async function step({ step, directory, name = "" }: StepRequest): Promise<void> {
    const env = {
        BACKUP_SELECTOR: name,
        RESULTS_NAME: step === "fetch" ? "" : (process.env.BASE_RESULTS ?? ""),
        // The archiver decides which of its bases to delete.
        RETENTION: "bucket",
    };
    if (!STEPS.includes(step)) {
        throw new StoreError("refused", `${step} is no step of this container`);
    }
    await runStep(step, workPath("archiver", path.basename(directory)), env);
}

/** Ends the container. */
const stop = (): Promise<void> => process.exit(0);

async function finished(output: AsyncIterator<string>): Promise<void> {
    while (!(await output.next()).done) {
        // Only a listing prints anything.
    }
}

export const OPERATIONS = { list, put, get, delete: remove, keys, step, stop };
