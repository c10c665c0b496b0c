/** How many bytes each key takes in a database. It keeps no value. */
import type { SnapshotFile } from "../../../etcd-client/snapshot-file";

export interface Sizes {
    /** The keys that exist now. A deleted key has only history. */
    keys: number;
    leasedKeys: number;
    liveBytes: number;
    /** The overwritten and deleted revisions, which a compaction discards. */
    historyBytes: number;
    /** How often a key was written again, within the history that the database still has. */
    rewrites: number;
}

export const totalBytes = ({ liveBytes, historyBytes }: Sizes): number => liveBytes + historyBytes;

/** The figures are in typed arrays, because an object for each key would need twice the memory. */
export class KeySizes {
    /** Each key's row in the arrays. The keys are in latin1, which sorts like their bytes. */
    private readonly rows = new Map<string, number>();
    private readonly liveBytes: Uint32Array;
    private readonly historyBytes: Float64Array;
    private readonly writes: Uint32Array;
    private readonly leases: BigInt64Array;

    constructor(snapshot: SnapshotFile) {
        // There are at most as many keys as revisions. The rows that stay unused take no memory.
        const { entries } = snapshot.measureBucket("key");
        this.liveBytes = new Uint32Array(entries);
        this.historyBytes = new Float64Array(entries);
        this.writes = new Uint32Array(entries);
        this.leases = new BigInt64Array(entries);
        for (const { key, lease, isDelete, bytes } of snapshot.revisions()) {
            const row = this.findOrAddRow(key.toString("latin1"));
            this.historyBytes[row]! += this.liveBytes[row]! + (isDelete ? bytes : 0);
            this.liveBytes[row] = isDelete ? 0 : bytes;
            this.writes[row]! += isDelete ? 0 : 1;
            this.leases[row] = BigInt(lease);
        }
    }

    /** Sorted, and with the deleted keys that still have history. */
    keysBelow(prefix: string): string[] {
        return [...this.rows.keys()].filter((key) => key.startsWith(prefix)).sort();
    }

    sum(keys: Iterable<string> = this.rows.keys()): Sizes {
        const sum = { keys: 0, leasedKeys: 0, liveBytes: 0, historyBytes: 0, rewrites: 0 };
        for (const key of keys) {
            const row = this.rows.get(key)!;
            sum.keys += Number(this.liveBytes[row]! > 0);
            sum.leasedKeys += Number(this.leases[row] !== 0n);
            sum.liveBytes += this.liveBytes[row]!;
            sum.historyBytes += this.historyBytes[row]!;
            sum.rewrites += Math.max(0, this.writes[row]! - 1);
        }
        return sum;
    }

    /** The lease ID of each key, sorted. A key without a lease has 0. */
    sortedLeases(): BigInt64Array {
        return this.leases.slice(0, this.rows.size).sort();
    }

    private findOrAddRow(key: string): number {
        let row = this.rows.get(key);
        if (row === undefined) {
            row = this.rows.size;
            this.rows.set(key, row);
        }
        return row;
    }
}
