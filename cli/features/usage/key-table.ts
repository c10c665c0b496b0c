/** Numbers distinct keys. They lie in one buffer, because a Map of a million strings needs far more memory. */
import { hasPrefix } from "../../../etcd-client/ranges";

const HASH_SLOTS = 2 ** 21;
/** The rows start at 1, so that a new array means "no row" everywhere. */
const NO_ROW = 0;

export class KeyTable {
    /** The number of keys, which is also the last row. */
    count = 0;
    private bytes = Buffer.alloc(0);
    /** Where each row's key ends in `bytes`, and the next one begins. */
    private readonly ends: Uint32Array;
    /** The rows with the same hash are a linked list. */
    private readonly firstWithHash = new Uint32Array(HASH_SLOTS);
    private readonly nextWithHash: Uint32Array;

    constructor(capacity: number) {
        this.ends = new Uint32Array(capacity + 1);
        this.nextWithHash = new Uint32Array(capacity + 1);
    }

    findOrAdd(key: Buffer): number {
        const hash = hashOf(key);
        for (let row = this.firstWithHash[hash]!; row !== NO_ROW; row = this.nextWithHash[row]!) {
            if (key.equals(this.bytesOf(row))) {
                return row;
            }
        }
        const start = this.ends[this.count]!;
        if (start + key.length > this.bytes.length) {
            const larger = Buffer.alloc(2 * (start + key.length));
            larger.set(this.bytes);
            this.bytes = larger;
        }
        this.bytes.set(key, start);
        const row = ++this.count;
        this.ends[row] = start + key.length;
        this.nextWithHash[row] = this.firstWithHash[hash]!;
        this.firstWithHash[hash] = row;
        return row;
    }

    /** In latin1, which has one character for each byte. */
    keyOf(row: number): string {
        return this.bytes.toString("latin1", this.ends[row - 1], this.ends[row]);
    }

    /** In the order of their keys. */
    rowsBelow(prefix: Buffer): Uint32Array {
        const rows = new Uint32Array(this.count);
        let found = 0;
        for (let row = 1; row <= this.count; row++) {
            if (prefix.length === 0 || hasPrefix(this.bytesOf(row), prefix)) {
                rows[found++] = row;
            }
        }
        return rows.subarray(0, found).sort((a, b) => this.compare(a, b));
    }

    private bytesOf(row: number): Buffer {
        return this.bytes.subarray(this.ends[row - 1], this.ends[row]);
    }

    /** Buffer's own comparison is several times slower for short keys. */
    private compare(a: number, b: number): number {
        const { bytes, ends } = this;
        const startA = ends[a - 1]!;
        const startB = ends[b - 1]!;
        const lengthA = ends[a]! - startA;
        const lengthB = ends[b]! - startB;
        for (let at = 0; at < lengthA && at < lengthB; at++) {
            if (bytes[startA + at] !== bytes[startB + at]) {
                return bytes[startA + at]! - bytes[startB + at]!;
            }
        }
        return lengthA - lengthB;
    }
}

/** FNV-1a, cut to the size of the table. */
function hashOf(key: Buffer): number {
    let hash = 0x811c9dc5;
    for (let at = 0; at < key.length; at++) {
        hash = Math.imul(hash ^ key[at]!, 0x01000193);
    }
    return hash & (HASH_SLOTS - 1);
}
