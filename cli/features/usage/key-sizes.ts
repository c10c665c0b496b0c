/** How many bytes each key takes in a database. It keeps no value. */
import type { SnapshotFile } from "../../../etcd-client/snapshot-file";
import { log } from "../../terminal/output";
import { KeyTable } from "./key-table";

/** Reading this many revisions takes some seconds. */
const PROGRESS_REVISIONS = 1_000_000;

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

/** The figures are in typed arrays, by the rows of `table`, because an object for each key would need too much memory. */
export class KeySizes {
    readonly table: KeyTable;
    private readonly liveBytes: Uint32Array;
    private readonly historyBytes: Float64Array;
    private readonly writes: Uint32Array;
    private readonly leases: BigInt64Array;

    constructor(snapshot: SnapshotFile) {
        // There are at most as many keys as revisions. The rows that stay unused take no memory.
        const { entries } = snapshot.measureBucket("key");
        this.table = new KeyTable(entries);
        this.liveBytes = new Uint32Array(entries + 1);
        this.historyBytes = new Float64Array(entries + 1);
        this.writes = new Uint32Array(entries + 1);
        this.leases = new BigInt64Array(entries + 1);
        let read = 0;
        for (const { key, lease, isDelete, bytes } of snapshot.revisions()) {
            const row = this.table.findOrAdd(key);
            this.historyBytes[row]! += this.liveBytes[row]! + (isDelete ? bytes : 0);
            this.liveBytes[row] = isDelete ? 0 : bytes;
            this.writes[row]! += isDelete ? 0 : 1;
            this.leases[row] = lease;
            if (++read % PROGRESS_REVISIONS === 0) {
                log(`  ${Math.floor((100 * read) / entries)}% of the revisions are counted`);
            }
        }
    }

    /** The share of the history in the bytes of all keys. */
    historyShare(): number {
        const add = (sum: number, bytes: number): number => sum + bytes;
        const history = this.historyBytes.reduce(add, 0);
        return history && history / this.liveBytes.reduce(add, history);
    }

    /** The history of a key that was written more than once, or else 0. */
    rewrittenBytes(row: number): number {
        return this.writes[row]! > 1 ? this.historyBytes[row]! : 0;
    }

    sum(rows: Uint32Array): Sizes {
        const sum = { keys: 0, leasedKeys: 0, liveBytes: 0, historyBytes: 0, rewrites: 0 };
        for (const row of rows) {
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
        return this.leases.slice(1, this.table.count + 1).sort();
    }
}
