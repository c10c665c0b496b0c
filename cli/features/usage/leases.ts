/** Counts a database's leases by their TTL. An application that leaks leases leaves many of one TTL without keys. */
import type { SnapshotFile } from "../../../etcd-client/snapshot-file";
import type { KeySizes } from "./key-sizes";

export interface LeaseUsage {
    /** The granted TTL, not the remaining one. */
    ttlSeconds: number;
    leases: number;
    withoutKeys: number;
    keys: number;
}

/** The most frequent TTL comes first. */
export function countLeases(snapshot: SnapshotFile, sizes: KeySizes): LeaseUsage[] {
    const attached = sizes.sortedLeases();
    const byTtl = new Map<number, LeaseUsage>();
    for (const { id, ttl: ttlSeconds } of snapshot.readLeases()) {
        const keys = countBelow(attached, id + 1n) - countBelow(attached, id);
        const usage = byTtl.get(ttlSeconds) ?? { ttlSeconds, leases: 0, withoutKeys: 0, keys: 0 };
        usage.leases++;
        usage.withoutKeys += Number(keys === 0);
        usage.keys += keys;
        byTtl.set(ttlSeconds, usage);
    }
    return [...byTtl.values()].sort((a, b) => b.leases - a.leases);
}

/** A binary search, because a Map would take too much memory if every key has its own lease. */
function countBelow(sorted: BigInt64Array, limit: bigint): number {
    let low = 0;
    let high = sorted.length;
    while (low < high) {
        const middle = (low + high) >>> 1;
        if (sorted[middle]! < limit) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}
