/** The files that commands write for the user. None replaces an earlier file unasked. */
import * as fs from "fs";

import { formatStamp } from "../../archiver/contract";
import { Refusal } from "../terminal/errors";

export interface OverwriteOptions {
    overwrite?: boolean;
}

/** Call it before the work, and again just before the file gets its name. */
export function refuseToReplace(file: string, { overwrite }: OverwriteOptions): void {
    if (!overwrite && fs.lstatSync(file, { throwIfNoEntry: false })) {
        throw new Refusal(`${file} exists. Choose another name, or add --overwrite to replace it.`);
    }
}

/** A name for a snapshot of that cluster, which no earlier snapshot has. */
export const newSnapshotName = (cluster: string): string => `${cluster}-${formatStamp(Date.now())}.db`;
