/**
 * Caches on the node's disk which revisions each past hour directory holds, because the list of windows needs every hour. A restore
 * never uses this cache.
 */
import * as fs from "fs";
import * as path from "path";

import { encryptionKeyId, type Contents, type History, type Segment } from "../catalogue/histories";
import { DAY, workPath } from "../support";

interface CachedHour {
    time: number;
    /** Each run merges consecutive segments with the same encryption key, and has the path and time of the last one. */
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
    const runs = mergeRuns(segments.filter((each) => each.path.startsWith(own)));
    try {
        fs.mkdirSync(workPath("hours"), { recursive: true });
        fs.writeFileSync(cachePath(own), JSON.stringify({ time: Date.now(), runs } satisfies CachedHour));
    } catch {
        // The disk may be full. Without a cache entry, the hour is listed again.
    }
}

/** Returns undefined if the hour was not listed within `maxAge`. */
export function readCachedRuns({ directory }: History, hour: string, maxAge: number): Segment[] | undefined {
    try {
        const { time, runs } = JSON.parse(fs.readFileSync(cachePath(`${directory}/${hour}`), "utf8")) as CachedHour;
        return Math.abs(Date.now() - time) < maxAge ? runs : undefined;
    } catch {
        // The entry does not exist, or another process is writing it.
        return undefined;
    }
}

/** Drops the cache entry of the hour directory that `file` was uploaded to. */
export const invalidateHour = (file: string): void => fs.rmSync(cachePath(path.dirname(file)), { force: true });

export function pruneHourCache(): void {
    for (const name of fs.existsSync(workPath("hours")) ? fs.readdirSync(workPath("hours")) : []) {
        if (Date.now() - fs.statSync(cachePath(name)).mtimeMs > DAY) {
            fs.rmSync(cachePath(name));
        }
    }
}
