/** The leases of a source and its copy. A restore keeps each lease's ID. */
import type { Connection } from "../../archiver/etcd/connection";
import type { KeyValue } from "../../archiver/etcd/messages";
import { hasNoLease } from "./differences";

export async function findEndedLeases(source: Connection, keys: KeyValue[]): Promise<Set<string>> {
    const ids = new Set(keys.filter((key) => !hasNoLease(key)).map(({ lease }) => lease));
    for (const id of ids) {
        if ((await source.call("Lease/LeaseTimeToLive", { id })).grantedTtl !== "0") {
            ids.delete(id);
        }
    }
    return ids;
}
