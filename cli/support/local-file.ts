/** The files that commands write for the user. None replaces an earlier file unasked. */
import * as fs from "fs";

import { formatStamp } from "../../backup-restore/contract";
import { UsageError, Refusal } from "../terminal/errors";
import { STOP_SIGNALS } from "./signals";

export interface OverwriteOptions {
    overwrite?: boolean;
}

/** Call it before the work, and again just before the file gets its name. */
export function refuseToReplace(file: string, { overwrite }: OverwriteOptions): void {
    if (fs.statSync(file, { throwIfNoEntry: false })?.isDirectory()) {
        throw new UsageError(`${file} is a directory. Give the name of a file.`);
    }
    if (!overwrite && fs.lstatSync(file, { throwIfNoEntry: false })) {
        throw new Refusal(`${file} exists. Choose another name, or add --overwrite to replace it.`);
    }
}

/** Runs `work`, and then deletes the unfinished file that it has not renamed, also after a failure or Ctrl-C. */
export async function removingAfterwards<T>(file: string, work: () => Promise<T>): Promise<T> {
    const remove = (): void => fs.rmSync(file, { force: true });
    const removeAndEnd = (signal: NodeJS.Signals): void => {
        remove();
        process.kill(process.pid, signal);
    };
    STOP_SIGNALS.forEach((signal) => process.once(signal, removeAndEnd));
    try {
        return await work();
    } finally {
        STOP_SIGNALS.forEach((signal) => process.off(signal, removeAndEnd));
        remove();
    }
}

/** A name for a snapshot of that cluster, which no earlier snapshot has. */
export const newSnapshotName = (cluster: string): string => `${cluster}-${formatStamp(Date.now())}.db`;
