/**
 * The store's operations. They run in the courier, which has the credentials, and client.ts calls them by name. Each takes a request
 * and a context, and yields its results. Paths are relative to the store's directory for the cluster's name.
 */
import { once } from "events";
import * as fs from "fs";
import * as path from "path";

import { encryptionKeyId, withoutKey } from "../catalogue/histories";
import type { StoredFile } from "../catalogue/names";
import { blaming, Failure, MINUTE, variable } from "../support";
import { confine, snapshotIn } from "../work-directory";
import { checkStore } from "./check";
import { Directory } from "./directory";
import { currentKey, findKey, readKeys, sealedRemote, type Key } from "./encryption";
import {
    IN_COLD_STORAGE,
    isVolume,
    rclone,
    refuseEscapes,
    remoteName,
    runRclone,
    storeRoot,
    UNDECRYPTABLE,
    type LogEntry,
    type Options,
} from "./rclone";
import { listReplacedClusters, type ReplacedCluster } from "./replaced";
import { downloadSnapshot, type PackedSnapshot } from "./snapshots";
import { claimDirectory } from "./writer";

/** The resources that server.ts provides for one request. */
export interface Context {
    /** An empty directory, which is deleted after the request. */
    directory: string;
    /** The content that the client sends. */
    input: AsyncIterable<Buffer>;
    /** Aborted when the client disconnects. */
    signal: AbortSignal;
}

const onFiles = (verb: string): string => `${verb} files in ${remoteName("")}`;

/** The name of an encrypted file of the archive has the fingerprint of its key. */
const sealedWith = (key: Key | undefined, remote: string): NodeJS.ProcessEnv | undefined =>
    key && sealedRemote(key, remote, `.${key.fingerprint}.enc`);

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
        yield* listFiles(args, directory, { signal: context.signal, input });
    } catch (error) {
        if (!(error instanceof Failure && error.code === "missing")) {
            throw error;
        }
        if (!(await detectRealDirectories(context))) {
            const cause = "the store answers 404. Check the bucket's name and the endpoint";
            throw new Failure("store", `cannot list files in ${remoteName("")}: ${cause}`);
        }
    }
}

/** Yields the files in batches, as rclone prints them. */
async function* listFiles(args: string[], directory: string, options: Options): AsyncGenerator<StoredFile[]> {
    const decoder = new TextDecoder();
    let rest = "";
    for await (const chunk of rclone(onFiles("list"), args, options)) {
        const text = rest + decoder.decode(chunk, { stream: true });
        const end = text.lastIndexOf("\n") + 1;
        rest = text.slice(end);
        yield Array.from(text.slice(0, end).matchAll(/^(-?\d+);(.+)$/gm), ([, size, name]) => ({
            path: path.join(directory, name!),
            size: Number(size),
        }));
    }
}

/** Yields what it can read of the backups of all clusters. Other directories of a volume or a bucket may be forbidden. */
async function* listNeighbors(_: undefined, context: Context): AsyncGenerator<StoredFile[]> {
    const args = ["lsf", "--format=sp", "--recursive", "--files-only", "--include=/*/*/*.{db*,json}", storeRoot()];
    try {
        yield* listFiles(args, "", { signal: context.signal });
    } catch (error) {
        if (!(error instanceof Failure && (error.code === "missing" || FORBIDDEN.test(error.message)))) {
            throw error;
        }
    }
}

const FORBIDDEN = /\b403\b|Authorization|denied/i;

/** Only a volume and Azure's hierarchical namespace lack a directory without files. A SAS may forbid listing its container. */
async function detectRealDirectories(context: Context): Promise<boolean> {
    if (isVolume()) {
        return true;
    }
    const container = variable("DESTINATION").split("/")[0]!;
    return (
        process.env.RCLONE_CONFIG_STORE_TYPE === "azureblob" &&
        runRclone(onFiles("list"), ["lsf", "--dirs-only", container], { signal: context.signal }).then(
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
    const env = sealedWith(currentKey(), remote);
    const destination = env ? "sealed:" : remote;
    const once = ["--retries=1", "--low-level-retries=1", `--timeout=${patience}ms`, `--contimeout=${patience}ms`];
    const copy = (...args: string[]) =>
        runRclone(onFiles("put"), ["copy", ...once, ...args], {
            signal: context.signal,
            env,
            input: [name],
            timeout: MINUTE,
        });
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
        const env = sealedWith(key ? findKey(key) : undefined, remote);
        const options = ["--no-traverse", "--transfers=8", "--buffer-size=0", "--files-from-raw=-"];
        const args = ["copy", ...options, key ? "sealed:" : remote, files];
        const copy = (input: string[]) =>
            runRclone(onFiles("get"), args, { signal: context.signal, input, env, onLog });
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
    await runRclone(onFiles("delete"), args, { signal: context.signal, input: paths, timeout: 20 * MINUTE });
}

/** The fingerprints of the encryption keys that the Secret has now. */
function* keys(): Generator<string> {
    yield* readKeys().map(({ fingerprint }) => fingerprint);
}

/** Downloads and unpacks a snapshot into a directory of `inDirectory`. `file` is its path from the store's root. */
async function fetch(
    { file, keyFingerprint, directory }: PackedSnapshot & { directory: string },
    { signal }: Context,
): Promise<void> {
    refuseEscapes([file]);
    const from = new Directory(`${storeRoot()}${path.dirname(file)}`, { signal });
    const packed = { file: path.basename(file), keyFingerprint };
    await downloadSnapshot(from, packed, snapshotIn(confine(directory))).catch(blaming("store"));
}

/** Throws if this cluster is a copy of the one that writes to the directory of that cluster ID. */
const claim = ({ clusterId }: { clusterId: string }, { directory, signal }: Context): Promise<void> =>
    claimDirectory(new Directory(remoteName(clusterId), { signal }), directory);

const check = (_: undefined, { directory, signal }: Context): Promise<void> => checkStore(directory, signal);

async function* listReplaced(currentId: string, { directory }: Context): AsyncGenerator<ReplacedCluster> {
    yield* await listReplacedClusters(currentId, directory);
}

const stop = (): Promise<void> => process.exit(0);

const hold = (_: undefined, { signal }: Context): Promise<void> => once(signal, "abort").then(stop);

export const OPERATIONS = {
    list,
    listNeighbors,
    listReplaced,
    put,
    get,
    fetch,
    delete: remove,
    keys,
    claim,
    check,
    stop,
    hold,
};
