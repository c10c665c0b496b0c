/** The content of a segment: a gzipped protobuf message, which holds the watch events as etcd sent them. */
import { createHash } from "crypto";
import { promisify } from "util";
import * as zlib from "zlib";

import { parse } from "protobufjs";

import { decode, encode } from "../../etcd-client/messages";
import { endOfRun, type History, type Segment } from "../catalogue/histories";
import { download, requireContent, read } from "../store/client";
import { SECOND } from "../support";

const FORMAT = parse(`syntax = "proto3";
message Revision { double revision = 1; double time = 2; double notBefore = 3; repeated bytes events = 4; }
message Segment { string history = 1; repeated Revision revisions = 2; map<string, double> leases = 3; }
`).root.lookupType("Segment");

/** How late the archiver may see a revision, and still claim to know its time. */
export const TOLERANCE = 10 * SECOND;

export const UNANSWERED = -1;

export interface Revision {
    revision: number;
    /** When the archiver received the revision. Watch events carry no time. */
    time: number;
    /** If the archiver was behind when it received the revision, the time when it was last current. Otherwise 0. */
    notBefore: number;
    events: Buffer[];
}

export interface Content {
    history: string;
    revisions: Revision[];
    /** The granted TTL of each lease in the events: 0 if the lease had ended, or UNANSWERED if a later segment has the TTL. */
    leases: Record<string, number>;
}

/** The archive's content is wrong, so a retry does not help. */
export class Damage extends Error {}

/** One segment is missing, or `segment` is damaged. The rest of the history is still valid. */
export class BrokenSegment extends Damage {
    constructor(
        message: string,
        readonly segment?: Segment,
    ) {
        super(message);
    }
}

/** The limits of one download. Two batches are in memory at a time. */
const BATCH = { bytes: 8 << 20, files: 500 };

export const sha256 = (bytes: Buffer): string => createHash("sha256").update(bytes).digest("hex");

/** The earliest time at which the revision can have been written. */
export const earliestTime = ({ notBefore, time }: Revision): number => notBefore || time;

export const hashEvents = ({ events }: Revision): string => sha256(Buffer.concat(events));

export const pack = (content: Content): Promise<Buffer> => promisify(zlib.gzip)(encode(FORMAT, content), { level: 1 });

export function unpack(history: History, segment: Segment, bytes: Buffer): Content {
    if (sha256(bytes) !== segment.hash) {
        throw new BrokenSegment(
            `segment ${segment.path} is damaged: it does not match the SHA-256 in its name`,
            segment,
        );
    }
    const content = decode<Content>(FORMAT, zlib.gunzipSync(bytes));
    const { revisions } = content;
    const isComplete =
        revisions.length === segment.last - segment.first + 1 &&
        revisions.every(({ revision }, index) => revision === segment.first + index);
    if (content.history !== history.id || !isComplete) {
        throw new Damage(`segment ${segment.path} holds other revisions than its name says`);
    }
    return content;
}

/**
 * Downloads the revisions after `from` up to `to`, and passes each to `use` once, in order. Segments overlap if two archivers ran at
 * once. They must then agree, and one can replace a damaged one. Returns an error for each damaged segment that was skipped.
 */
export async function readRevisions(
    history: History,
    all: Segment[],
    { from, to }: { from: number; to: number },
    use: (revision: Revision, leases: Content["leases"]) => Promise<void> | void,
): Promise<BrokenSegment[]> {
    const segments = all.filter(({ first, last }) => last > from && first <= to && from < to);
    const missing = endOfRun(segments, from) + 1;
    if (missing <= to) {
        throw new BrokenSegment(`the segment with revision ${missing} is missing from ${history.directory}`);
    }
    const overlapping = new Map<number, string>();
    const skipped: BrokenSegment[] = [];
    let position = from;
    let index = 0;
    for await (const [segment, bytes] of downloadInBatches(segments)) {
        const nextFirst = segments[++index]?.first ?? Infinity;
        let content: Content;
        try {
            content = unpack(history, segment, bytes);
        } catch (error) {
            if (!(error instanceof BrokenSegment) || endOfRun(segments.slice(index), position) < to) {
                throw error;
            }
            skipped.push(error);
            continue;
        }
        const { revisions, leases } = content;
        for (const each of revisions.filter(({ revision }) => revision > from && revision <= to)) {
            if (each.revision > position) {
                await use(each, leases);
                position = each.revision;
            } else if (overlapping.get(each.revision) !== hashEvents(each)) {
                throw new Damage(`segment ${segment.path} overlaps another that differs at revision ${each.revision}`);
            }
            if (each.revision >= nextFirst) {
                overlapping.set(each.revision, hashEvents(each));
            } else {
                overlapping.delete(each.revision);
            }
        }
    }
    return skipped;
}

/** Downloads the segments in order, and returns the content of the first one that is not damaged. */
export async function readFirstIntact(history: History, [segment, ...others]: Segment[]): Promise<Content> {
    try {
        return unpack(history, segment!, await read(segment!));
    } catch (error) {
        if (error instanceof BrokenSegment && others.length > 0) {
            return readFirstIntact(history, others);
        }
        throw error;
    }
}

/** Yields each segment with its bytes, and downloads the next batch while the caller processes the current one. */
async function* downloadInBatches(segments: Segment[]): AsyncGenerator<[Segment, Buffer]> {
    const batches = splitIntoBatches(segments);
    let next = download(batches[0] ?? []);
    for (const [index, batch] of batches.entries()) {
        const contents = await next;
        next = download(batches[index + 1] ?? []);
        // A failed prefetch is thrown only when its batch is awaited.
        next.catch(() => {});
        for (const segment of batch) {
            yield [segment, requireContent(segment, contents.shift())];
        }
    }
}

function splitIntoBatches(segments: Segment[]): Segment[][] {
    const batches: Segment[][] = [];
    let bytes = Infinity;
    for (const segment of segments) {
        if (bytes >= BATCH.bytes || batches.at(-1)!.length >= BATCH.files) {
            batches.push([]);
            bytes = 0;
        }
        batches.at(-1)!.push(segment);
        bytes += segment.size;
    }
    return batches;
}
