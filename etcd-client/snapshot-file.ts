/**
 * Reads the revisions that a snapshot file holds. A watch would decode the whole backlog again for every 1,000 revisions, on a
 * member or on a temporary etcd alike. The file is a bbolt database, whose format is the same in every etcd 3.
 */
import * as fs from "fs";

import { damageError, decodeLease, decodeStoredKey, storedEvent } from "./messages";

const MAGIC = 0xed0cdaed;
const FORMAT = 2;
/** The size of a page header (ID, flags, element count, overflow pages). An element and a bucket header have the same size. */
const HEADER = 16;
const BRANCH = 1;
const LEAF = 2;
/** The offsets in a meta page. */
const META = { magic: 16, format: 20, pageSize: 24, root: 32, pageCount: 56, transaction: 64, checksum: 72, end: 80 };
/** A key in the bucket `key` is the revision, "_" and the sub-revision. A deletion has a further byte, "t". */
const REVISION_BYTES = 17;

/** A tree of millions of keys has a handful of levels. A deeper one has a cycle. */
const MAX_DEPTH = 64;

type Entry = [key: Buffer, value: Buffer];

export interface Change {
    revision: number;
    events: Buffer[];
}

/** One put or deletion of a key. */
export interface StoredRevision {
    key: Buffer;
    lease: bigint;
    isDelete: boolean;
    /** The key, the value, and the 50 bytes or so that etcd and bbolt add. */
    bytes: number;
}

export interface BucketSize {
    entries: number;
    /** The size of its pages, which are not all full. */
    bytes: number;
}

export class SnapshotFile {
    /** The size that counts towards the quota. A member's file may be longer. */
    readonly size: number;
    private readonly descriptor: number;
    private readonly fileSize: number;
    private readonly pageSize: number;
    private readonly buckets: Map<string, Buffer>;
    private readonly bucketSizes = new Map<string, BucketSize>();

    constructor(file: string) {
        this.descriptor = fs.openSync(file, "r");
        this.fileSize = fs.fstatSync(this.descriptor).size;
        const first = this.readBytes(0, META.end);
        if (first.readUInt32LE(META.magic) !== MAGIC || first.readUInt32LE(META.format) !== FORMAT) {
            this.close();
            throw damageError("its format is unknown");
        }
        this.pageSize = first.readUInt32LE(META.pageSize);
        const meta = chooseMeta([first, this.readBytes(this.pageSize, META.end)]);
        this.size = Number(meta.readBigUInt64LE(META.pageCount)) * this.pageSize;
        const root = this.entries(this.readPage(meta.readBigUInt64LE(META.root)));
        this.buckets = new Map(Array.from(root, ([name, value]) => [name.toString(), value]));
    }

    close(): void {
        fs.closeSync(this.descriptor);
    }

    /** The snapshot has all events only of the revisions after this one. */
    get compactRevision(): number {
        const entry = [...this.readBucket("meta")].find(([key]) => key.toString() === "scheduledCompactRev");
        return entry ? decodeRevision(entry[1]) : 0;
    }

    /** The minor version of the cluster that wrote the file, such as 3.6.0. */
    get clusterVersion(): string | undefined {
        return [...this.readBucket("cluster")].find(([key]) => key.toString() === "clusterVersion")?.[1].toString();
    }

    /** The granted TTL of each lease. */
    get leases(): Map<string, number> {
        return new Map(Array.from(this.readLeases(), ({ id, ttl }) => [String(id), ttl]));
    }

    *readLeases(): Generator<{ id: bigint; ttl: number }> {
        for (const [, value] of this.readBucket("lease")) {
            yield decodeLease(value);
        }
    }

    /** Yields the current revision of each key and all history, oldest first. */
    *revisions(): Generator<StoredRevision> {
        for (const [revision, value] of this.readBucket("key")) {
            const { key, lease } = decodeStoredKey(value);
            const bytes = HEADER + revision.length + value.length;
            yield { key, lease, isDelete: revision.length > REVISION_BYTES, bytes };
        }
    }

    /** Yields the events byte for byte as a watch would send them. With `part`, only events that contain those bytes. */
    *changes(first: number, last: number, part?: Buffer): Generator<Change> {
        let change: Change | undefined;
        for (const [key, value] of this.readBucket("key")) {
            const revision = decodeRevision(key);
            if (revision > last) {
                break;
            } else if (revision >= first && (!part || value.includes(part))) {
                if (change && change.revision !== revision) {
                    yield change;
                }
                change = change?.revision === revision ? change : { revision, events: [] };
                change.events.push(storedEvent(value, key.length > REVISION_BYTES ? revision : undefined));
            }
        }
        if (change) {
            yield change;
        }
    }

    readBucket(name: string): Generator<Entry> {
        return this.entries(this.readRootPage(name));
    }

    /** The size of all buckets' pages. The other pages are free, except for a few of bbolt's own. */
    usedBytes(): number {
        return [...this.buckets.keys()].reduce((sum, name) => sum + this.measureBucket(name).bytes, 0);
    }

    measureBucket(name: string): BucketSize {
        const size = this.bucketSizes.get(name) ?? this.measure(this.readRootPage(name));
        this.bucketSizes.set(name, size);
        return size;
    }

    /** A small bucket is inline: it has no page of its own, and its elements follow its header. */
    private readRootPage(name: string): Buffer {
        const header = this.buckets.get(name);
        if (!header || header.length < HEADER) {
            throw damageError(`it has no bucket ${name}, as etcd's databases do`);
        }
        const root = header.readBigUInt64LE(0);
        return root === 0n ? header.subarray(HEADER) : this.readPage(root);
    }

    private measure(page: Buffer, depth = 0): BucketSize {
        const elements = countElements(page, depth);
        if (page.readUInt16LE(8) & LEAF) {
            return { entries: elements, bytes: page.length };
        }
        const size = { entries: 0, bytes: page.length };
        for (let at = HEADER; at <= elements * HEADER; at += HEADER) {
            const child = this.measure(this.readPage(page.readBigUInt64LE(at + 8)), depth + 1);
            size.entries += child.entries;
            size.bytes += child.bytes;
        }
        return size;
    }

    private *entries(page: Buffer, depth = 0): Generator<Entry> {
        const elements = countElements(page, depth);
        for (let at = HEADER; at <= elements * HEADER; at += HEADER) {
            if (page.readUInt16LE(8) & LEAF) {
                const key = at + page.readUInt32LE(at + 4);
                const value = key + page.readUInt32LE(at + 8);
                const end = value + page.readUInt32LE(at + 12);
                if (end > page.length) {
                    throw damageError("an entry ends outside its page");
                }
                yield [page.subarray(key, value), page.subarray(value, end)];
            } else {
                yield* this.entries(this.readPage(page.readBigUInt64LE(at + 8)), depth + 1);
            }
        }
    }

    private readPage(id: bigint): Buffer {
        const position = Number(id) * this.pageSize;
        const first = this.readBytes(position, this.pageSize);
        // A member's database has no hash. A page of zeros would otherwise read as one without keys.
        if (first.readBigUInt64LE(0) !== id || ![BRANCH, LEAF].includes(first.readUInt16LE(8))) {
            throw damageError(`page ${id.toString()} has a wrong header`);
        }
        const more = first.readUInt32LE(12);
        return more === 0 ? first : this.readBytes(position, (1 + more) * this.pageSize);
    }

    private readBytes(position: number, length: number): Buffer {
        if (position + length > this.fileSize) {
            throw damageError("it is cut short");
        }
        const buffer = Buffer.allocUnsafe(length);
        fs.readSync(this.descriptor, buffer, 0, length, position);
        return buffer;
    }
}

export async function withSnapshot<T>(file: string, work: (snapshot: SnapshotFile) => T | Promise<T>): Promise<T> {
    const snapshot = new SnapshotFile(file);
    try {
        return await work(snapshot);
    } finally {
        snapshot.close();
    }
}

function countElements(page: Buffer, depth: number): number {
    if (page.length < HEADER || page.length < (1 + page.readUInt16LE(10)) * HEADER || depth > MAX_DEPTH) {
        throw damageError("its pages form no tree");
    }
    return page.readUInt16LE(10);
}

/** A member writes its two meta pages in turn. The newer one counts, unless a crash has torn it. */
function chooseMeta(pages: Buffer[]): Buffer {
    const transaction = (page: Buffer) => Number(page.readBigUInt64LE(META.transaction));
    const [newest] = pages.filter(isIntact).sort((a, b) => transaction(b) - transaction(a));
    if (!newest) {
        throw damageError("both meta pages have a wrong checksum");
    }
    return newest;
}

/** The checksum is FNV-1a with 64 bits. */
function isIntact(meta: Buffer): boolean {
    const step = (hash: bigint, byte: number) => BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n);
    const checksum = meta.subarray(META.magic, META.checksum).reduce(step, 0xcbf29ce484222325n);
    return checksum === meta.readBigUInt64LE(META.checksum);
}

function decodeRevision(key: Buffer): number {
    if (key.length < REVISION_BYTES) {
        throw damageError("a revision is too short");
    }
    return Number(key.readBigInt64BE(0));
}
