/**
 * Notes on the node's disk which revisions the last listing of each past hour showed. The list of windows is built from these
 * notes, because it needs every hour. A restore never relies on them.
 */
import * as fs from "fs";
import * as path from "path";

import { encryptionKeyId, type Contents, type History, type Segment } from "../catalogue/histories";
import { DAY, workPath } from "../support";

interface CachedHour {
    time: number;
    /** Each stands for an unbroken run of segments with one key, and has the name and time of the last. */
    runs: Segment[];
}

const cachePath = (hourDirectory: string): string => workPath("hours", hourDirectory.replaceAll("/", " "));

export function mergeRuns(segments: Segment[]): Segment[] {
    const runs: Segment[] = [];
    for (const segment of segments) {
        const run = runs.at(-1);
        if (!run || segment.first > run.last + 1 || encryptionKeyId(segment.path) !== encryptionKeyId(run.path)) {
            runs.push(segment);
        } else if (segment.last > run.last) {
            runs.splice(-1, 1, { ...segment, first: run.first });
        }
    }
    return runs;
}

export function cacheHour({ directory, segments }: Contents, hour: string): void {
    const own = `${directory}/${hour}`;
    const entry: CachedHour = {
        time: Date.now(),
        runs: mergeRuns(segments.filter((each) => each.path.startsWith(own))),
    };
    try {
        fs.mkdirSync(workPath("hours"), { recursive: true });
        fs.writeFileSync(cachePath(own), JSON.stringify(entry));
    } catch {
        // On a full disk, the hour is listed again.
    }
}

/** Undefined if the hour was not listed within `maxAge`. */
export function readCachedRuns({ directory }: History, hour: string, maxAge: number): Segment[] | undefined {
    try {
        const { time, runs } = JSON.parse(fs.readFileSync(cachePath(`${directory}/${hour}`), "utf8")) as CachedHour;
        return Math.abs(Date.now() - time) < maxAge ? runs : undefined;
    } catch {
        // There is none, or another process is writing it.
        return undefined;
    }
}

/** Call this after an upload. */
export const invalidateHour = (file: string): void => fs.rmSync(cachePath(path.dirname(file)), { force: true });

export function pruneHourCache(): void {
    for (const name of fs.existsSync(workPath("hours")) ? fs.readdirSync(workPath("hours")) : []) {
        if (Date.now() - fs.statSync(cachePath(name)).mtimeMs > DAY) {
            fs.rmSync(cachePath(name));
        }
    }
}
