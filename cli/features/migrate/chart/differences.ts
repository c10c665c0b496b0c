/** Compares the keys of a source and its copy. A restore keeps each key's revision, and later writes have higher ones. */
import type { Connection } from "../../../../etcd-client/connection";
import { NUL, type KeyValue } from "../../../../etcd-client/messages";
import { printable } from "../../../terminal/output";

export interface Differences {
    equal: number;
    writtenOnOld: KeyValue[];
    deletedOnOld: KeyValue[];
    writtenOnNew: KeyValue[];
    deletedOnNew: KeyValue[];
}

const PAGE = { minKeys: 16, maxKeys: 10_000, bytes: 32 << 20 };
const PAGE_MS = 120_000;
const SORT_BY_VALUE = 4;
const NAMED = 10;

export const hasNoLease = ({ lease }: KeyValue): boolean => lease === "0";

/** Lists all keys in order, with their revisions and leases, but without their values. */
export async function* listKeys(etcd: Connection): AsyncGenerator<KeyValue, undefined> {
    const limit = await fetchPageSize(etcd);
    for (let key: Buffer | undefined = NUL; key;) {
        const request: object = { key, rangeEnd: NUL, keysOnly: true };
        const { kvs, more } = await etcd.call("KV/Range", { ...request, limit }, PAGE_MS);
        key = more ? Buffer.concat([kvs.at(-1)!.key, NUL]) : undefined;
        // etcd 3.7 answers keysOnly from its index, which has no leases, unless it must sort by value. A limit would then apply
        // to the sorted keys, so the first request only finds the end of the page.
        const page = await etcd.call(
            "KV/Range",
            { ...request, rangeEnd: key ?? NUL, sortTarget: SORT_BY_VALUE },
            PAGE_MS,
        );
        yield* page.kvs.sort((a, b) => Buffer.compare(a.key, b.key));
    }
}

/** A member loads all values of a page, although it sends none. So the page size follows the average size of a key's data. */
async function fetchPageSize(etcd: Connection): Promise<number> {
    const { count } = await etcd.call("KV/Range", { key: NUL, rangeEnd: NUL, countOnly: true }, PAGE_MS);
    const { dbSize } = await etcd.call("Maintenance/Status");
    const keys = Math.floor((PAGE.bytes * Number(count)) / Number(dbSize));
    return Math.min(PAGE.maxKeys, Math.max(PAGE.minKeys, keys));
}

/** Compares two sorted lists of keys. `frozenAt` is the source's revision once its writes had stopped. */
export async function compareKeys(
    oldKeys: AsyncIterator<KeyValue, undefined>,
    newKeys: AsyncIterator<KeyValue, undefined>,
    frozenAt: number,
): Promise<Differences> {
    const found: Differences = { equal: 0, writtenOnOld: [], deletedOnOld: [], writtenOnNew: [], deletedOnNew: [] };
    const isLater = ({ modRevision }: KeyValue) => Number(modRevision) > frozenAt;
    let old = (await oldKeys.next()).value;
    let copy = (await newKeys.next()).value;
    while (old ?? copy) {
        const order = !old ? 1 : !copy ? -1 : Buffer.compare(old.key, copy.key);
        if (order < 0) {
            (isLater(old!) ? found.writtenOnOld : found.deletedOnNew).push(old!);
        } else if (order > 0) {
            (isLater(copy!) ? found.writtenOnNew : found.deletedOnOld).push(copy!);
        } else if (old!.modRevision === copy!.modRevision) {
            found.equal++;
        } else {
            if (isLater(copy!)) {
                found.writtenOnNew.push(copy!);
            }
            if (isLater(old!) || !isLater(copy!)) {
                found.writtenOnOld.push(old!);
            }
        }
        old = order <= 0 ? (await oldKeys.next()).value : old;
        copy = order >= 0 ? (await newKeys.next()).value : copy;
    }
    return found;
}

/** The IDs of the keys' leases that have expired on the source. A restore keeps each lease's ID. */
export async function findEndedLeases(source: Connection, keys: KeyValue[]): Promise<Set<string>> {
    const ids = new Set(keys.filter((key) => !hasNoLease(key)).map(({ lease }) => lease));
    for (const id of ids) {
        if ((await source.call("Lease/LeaseTimeToLive", { id })).grantedTtl !== "0") {
            ids.delete(id);
        }
    }
    return ids;
}

/** One line with the number of keys and the first names, or none without keys. */
export function describeKeys(title: string, keys: KeyValue[]): string[] {
    const names = keys.slice(0, NAMED).map(({ key }) => printable(key.toString()));
    return keys.length === 0
        ? []
        : [`${title} (${keys.length}): ${names.join(", ")}${keys.length > NAMED ? ", ..." : ""}`];
}

const COMPARE_MOD_REVISION = 2;
const IN_FLIGHT = 100;

/** Deletes the keys that were not written since they were listed. Each gets its own request, because a batch could exceed etcd's limits. */
export async function deleteUnchanged(etcd: Connection, keys: KeyValue[]): Promise<void> {
    const remove = ({ key, modRevision }: KeyValue) =>
        etcd.call("KV/Txn", {
            compare: [{ target: COMPARE_MOD_REVISION, key, modRevision }],
            success: [{ remove: { key } }],
        });
    for (let start = 0; start < keys.length; start += IN_FLIGHT) {
        await Promise.all(keys.slice(start, start + IN_FLIGHT).map(remove));
    }
}
