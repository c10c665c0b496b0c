/** Compares the keys of a source and its copy. A restore keeps each key's revision, and later writes have higher ones. */
import type { Connection } from "../../archiver/etcd/connection";
import { NUL, type KeyValue } from "../../archiver/etcd/messages";
import { printable } from "../support/output";

export interface Differences {
    /** The number of keys that are the same. */
    equal: number;
    writtenOnOld: KeyValue[];
    deletedOnOld: KeyValue[];
    writtenOnNew: KeyValue[];
    deletedOnNew: KeyValue[];
}

const PAGE = 10_000;
const PAGE_MS = 120_000;
const NAMED = 10;

export const hasNoLease = ({ lease }: KeyValue): boolean => lease === "0";

export async function* listKeys(etcd: Connection): AsyncGenerator<KeyValue, undefined> {
    for (let key: Buffer | undefined = NUL; key;) {
        const request: object = { key, rangeEnd: NUL, limit: PAGE, keysOnly: true };
        const { kvs, more } = await etcd.call("KV/Range", request, PAGE_MS);
        yield* kvs;
        key = more ? Buffer.concat([kvs.at(-1)!.key, NUL]) : undefined;
    }
}

/** Both lists are sorted. `frozenAt` is the source's revision once its writes had stopped. */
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
            found.writtenOnNew.push(...(isLater(copy!) ? [copy!] : []));
            found.writtenOnOld.push(...(isLater(old!) || !isLater(copy!) ? [old!] : []));
        }
        old = order <= 0 ? (await oldKeys.next()).value : old;
        copy = order >= 0 ? (await newKeys.next()).value : copy;
    }
    return found;
}

/** One line with the number of keys and the first names, or none without keys. */
export function describeKeys(title: string, keys: KeyValue[]): string[] {
    const names = keys.slice(0, NAMED).map(({ key }) => printable(key.toString()));
    return keys.length === 0
        ? []
        : [`${title} (${keys.length}): ${names.join(", ")}${keys.length > NAMED ? ", ..." : ""}`];
}

const COMPARE_MOD_REVISION = 2;
/** etcd allows 128 operations in a transaction, nested ones included. */
const BATCH = 100;

/** Spares a key that has been written since it was listed. */
export async function deleteUnchanged(etcd: Connection, keys: KeyValue[]): Promise<void> {
    for (let start = 0; start < keys.length; start += BATCH) {
        const success = keys.slice(start, start + BATCH).map(({ key, modRevision }) => ({
            txn: { compare: [{ target: COMPARE_MOD_REVISION, key, modRevision }], success: [{ remove: { key } }] },
        }));
        await etcd.call("KV/Txn", { success });
    }
}
