/** Temporary directories that all containers of the pod can use. */
import * as fs from "fs";
import * as path from "path";

import { workPath } from "./support";

const RM_RF = { recursive: true, force: true, maxRetries: 3 };

/** The directories to delete on exit, so that an interrupted command leaves no copy of the database behind. */
const directories = new Set<string>();
process.on("exit", () => directories.forEach((directory) => fs.rmSync(directory, RM_RF)));

/** Runs `work` with an empty directory. */
export async function inDirectory<T>(work: (directory: string) => Promise<T>): Promise<T> {
    fs.mkdirSync(workPath("archiver"), { recursive: true });
    const directory = fs.mkdtempSync(workPath("archiver", "work-"));
    directories.add(directory);
    return work(directory).finally(() => fs.promises.rm(directory, RM_RF).then(() => directories.delete(directory)));
}

/** Confines a directory that another container has named, so that it cannot lead to this container's credentials. */
export const confine = (directory: string): string => workPath("archiver", path.basename(path.resolve(directory)));

export const snapshotIn = (directory: string): string => path.join(directory, "snapshot.db");
