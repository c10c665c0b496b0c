/**
 * Reads the revisions that a snapshot file holds. A watch would decode the whole backlog again for every 1,000 revisions, on a
 * member or on a temporary etcd alike. The file is a bbolt database, whose format is the same in every etcd 3.
 */
import * as fs from "fs";

import { decodeLease, storedEvent } from "./messages";

const MAGIC = 0xed0cdaed;
const FORMAT = 2;
/** The size of a page header (ID, flags, element count, overflow pages). An element and a bucket header have the same size. */
const HEADER = 16;
const BRANCH = 1;
const LEAF = 2;
/** The offsets in a meta page. */
const META = { magic: 16, format: 20, pageSize: 24, root: 32, transaction: 64, checksum: 72, end: 80 };
/** A key in the bucket `key` is the revision, "_" and the sub-revision. A deletion has a further byte, "t". */
const REVISION_BYTES = 17;

type Entry = [key: Buffer, value: Buffer];

export interface Change {
    revision: number;
    events: Buffer[];
}

export class SnapshotFile {
    private readonly descriptor: number;
    private readonly pageSize: number;
    private readonly buckets: Map<string, Buffer>;

    constructor(file: string) {
        this.descriptor = fs.openSync(file, "r");
        const first = this.readBytes(0, META.end);
        if (first.readUInt32LE(META.magic) !== MAGIC || first.readUInt32LE(META.format) !== FORMAT) {
            this.close();
            throw new Error("the snapshot has an unknown format");
        }
        this.pageSize = first.readUInt32LE(META.pageSize);
        const meta = chooseMeta([first, this.readBytes(this.pageSize, META.end)]);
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

    /** The granted TTL of each lease. */
    get leases(): Map<string, number> {
        const all = Array.from(this.readBucket("lease"), ([, value]) => decodeLease(value));
        return new Map(all.map(({ id, ttl }) => [id, Number(ttl)]));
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

    /** A small bucket is inline: it has no page of its own, and its elements follow its header. */
    readBucket(name: string): Generator<Entry> {
        const header = this.buckets.get(name);
        if (!header) {
            throw new Error(`the database is not etcd's: it has no bucket ${name}`);
        }
        const root = header.readBigUInt64LE(0);
        return this.entries(root === 0n ? header.subarray(HEADER) : this.readPage(root));
    }

    private *entries(page: Buffer): Generator<Entry> {
        for (let at = HEADER; at <= page.readUInt16LE(10) * HEADER; at += HEADER) {
            if (page.readUInt16LE(8) & LEAF) {
                const key = at + page.readUInt32LE(at + 4);
                const value = key + page.readUInt32LE(at + 8);
                yield [page.subarray(key, value), page.subarray(value, value + page.readUInt32LE(at + 12))];
            } else {
                yield* this.entries(this.readPage(page.readBigUInt64LE(at + 8)));
            }
        }
    }

    private readPage(id: bigint): Buffer {
        const position = Number(id) * this.pageSize;
        const first = this.readBytes(position, this.pageSize);
        // A member's database has no hash. A page of zeros would otherwise read as one without keys.
        if (first.readBigUInt64LE(0) !== id || ![BRANCH, LEAF].includes(first.readUInt16LE(8))) {
            throw new Error(`the database is damaged at page ${id.toString()}`);
        }
        const more = first.readUInt32LE(12);
        return more === 0 ? first : this.readBytes(position, (1 + more) * this.pageSize);
    }

    private readBytes(position: number, length: number): Buffer {
        const buffer = Buffer.allocUnsafe(length);
        if (fs.readSync(this.descriptor, buffer, 0, length, position) !== length) {
            throw new Error("the snapshot is cut short");
        }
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

/** A member writes its two meta pages in turn. The newer one counts, unless a crash has torn it. */
function chooseMeta(pages: Buffer[]): Buffer {
    const transaction = (page: Buffer) => Number(page.readBigUInt64LE(META.transaction));
    const [newest] = pages.filter(isIntact).sort((a, b) => transaction(b) - transaction(a));
    if (!newest) {
        throw new Error("the database is damaged in both meta pages");
    }
    return newest;
}

/** The checksum is FNV-1a with 64 bits. */
function isIntact(meta: Buffer): boolean {
    const step = (hash: bigint, byte: number) => BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n);
    const checksum = meta.subarray(META.magic, META.checksum).reduce(step, 0xcbf29ce484222325n);
    return checksum === meta.readBigUInt64LE(META.checksum);
}

const decodeRevision = (key: Buffer): number => Number(key.readBigInt64BE(0));
