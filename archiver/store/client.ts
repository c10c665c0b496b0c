/** The store, through scripts/backup/courier.sh in the container that has the credentials. Paths are below the cluster's name. */
import * as fs from "fs";
import * as path from "path";
import { setTimeout as sleep } from "timers/promises";

import type { StoredFile } from "../catalogue/names";
import { HOUR, MINUTE, Timer, workPath } from "../support";

/** They exceed the scripts' own timeouts, and matter only if that container was restarted. */
const TIMEOUTS = {
    keys: 1.5 * MINUTE,
    put: 1.5 * MINUTE,
    list: 11 * MINUTE,
    tree: 11 * MINUTE,
    get: 11 * MINUTE,
    delete: 21 * MINUTE,
    copy: HOUR,
    publish: HOUR,
    fetch: HOUR,
};
const ENCRYPTED = /\.([0-9a-f]{16})\.enc$/;

/** Runs `work` with a directory that the courier can use. */
export async function inDirectory<T>(work: (directory: string) => Promise<T>): Promise<T> {
    fs.mkdirSync(workPath("courier"), { recursive: true });
    const directory = fs.mkdtempSync(workPath("courier", "request-"));
    return work(directory).finally(() => fs.promises.rm(directory, { recursive: true, force: true, maxRetries: 3 }));
}

export async function ask(directory: string, action: keyof typeof TIMEOUTS, ...args: string[]): Promise<void> {
    const status = path.join(directory, "status");
    const timeout = new Timer();
    timeout.set(TIMEOUTS[action]);
    fs.rmSync(status, { force: true });
    await tell([path.basename(directory), action, ...args].join(" "));
    while (!fs.existsSync(status)) {
        if (timeout.isDue) {
            throw new Error("the store's container did not answer");
        }
        await sleep(50);
    }
    if (fs.readFileSync(status, "utf8").trim() !== "0") {
        throw failureIn(directory);
    }
}

/** The message of the script that failed in this directory. */
export function failureIn(directory: string): Error {
    const file = ["error", "log"].map((name) => path.join(directory, name)).find((each) => fs.existsSync(each))!;
    return new Error(
        fs
            .readFileSync(file, "utf8")
            .trim()
            .split("\n")
            .at(-1)!
            .replace(/^[a-z-]+: /, ""),
    );
}

/** Waits until the courier runs. An empty line only checks that. */
export async function tell(line: string, patience = 10 * MINUTE): Promise<void> {
    const timeout = new Timer();
    for (timeout.set(patience); ; await sleep(100)) {
        try {
            const pipe = fs.openSync(workPath("courier", "pipe"), fs.constants.O_WRONLY | fs.constants.O_NONBLOCK);
            fs.writeSync(pipe, line && `${line}\n`);
            return fs.closeSync(pipe);
        } catch {
            if (timeout.isDue) {
                throw new Error("the store's container is not running");
            }
        }
    }
}

/** `list` is one level, and `tree` is all files below. */
export const list = (action: "list" | "tree", below = ""): Promise<StoredFile[]> =>
    inDirectory(async (directory) => {
        await ask(directory, action, below || ".");
        const lines = fs.readFileSync(path.join(directory, "names"), "utf8").matchAll(/^(-?\d+);(.+)$/gm);
        return Array.from(lines, ([, size, name]) => ({ path: path.join(below, name!), size: Number(size) }));
    });

/** The fingerprints of the encryption keys that the Secret has now. */
export const listKeys = (): Promise<string[]> =>
    inDirectory(async (directory) => {
        await ask(directory, "keys", ".");
        return fs.readFileSync(path.join(directory, "names"), "utf8").match(/\S+/g) ?? [];
    });

/** The fingerprint in the name of an encrypted file, or "". */
export const keyOf = (file: StoredFile): string => ENCRYPTED.exec(file.path)?.[1] ?? "";

/** If backups are encrypted, the stored name gets a suffix. */
export const upload = (file: string, target: string): Promise<void> =>
    inDirectory((directory) => {
        fs.mkdirSync(path.join(directory, "files"));
        fs.linkSync(file, path.join(directory, "files", path.basename(target)));
        return ask(directory, "put", path.dirname(target));
    });

/** Downloads the files into `directory`, and returns a function that reads one. */
export async function download(directory: string, files: StoredFile[]): Promise<(file: StoredFile) => Buffer> {
    const plainPathOf = (file: StoredFile) => file.path.replace(ENCRYPTED, "");
    for (const key of new Set(files.map(keyOf))) {
        writeNames(directory, files.filter((file) => keyOf(file) === key).map(plainPathOf));
        await ask(directory, "get", ".", key);
    }
    return (file) => {
        const local = path.join(directory, "files", plainPathOf(file));
        if (!fs.existsSync(local)) {
            throw new Error(`${file.path} is no longer in the store`);
        }
        return fs.readFileSync(local);
    };
}

export const read = (file: StoredFile): Promise<Buffer> =>
    inDirectory(async (directory) => (await download(directory, [file]))(file));

export async function remove(paths: string[]): Promise<void> {
    if (paths.length > 0) {
        await inDirectory((directory) => (writeNames(directory, paths), ask(directory, "delete", ".")));
    }
}

const writeNames = (directory: string, paths: string[]): void =>
    fs.writeFileSync(path.join(directory, "names"), paths.map((each) => `${each}\n`).join(""));
