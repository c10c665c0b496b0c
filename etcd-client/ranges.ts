/** Reads the keys below a prefix in pages, so that neither the member nor the caller holds them all. */
import type { Connection } from "./connection";
import { NUL, type KeyValue } from "./messages";

const PAGE = { keys: 5000, bytes: 4 << 20, timeout: 60_000 };

/** Reads all pages at one revision. The page size follows the size of the values. */
export async function* fetchKeysBelow(etcd: Connection, prefix: Buffer, revision: number): AsyncGenerator<KeyValue> {
    const request = { key: prefix, rangeEnd: prefixRangeEnd(prefix), limit: 8, revision };
    for (;;) {
        const { kvs, more } = await etcd.call("KV/Range", request, PAGE.timeout);
        yield* kvs;
        if (!more) {
            return;
        }
        const bytes = kvs.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
        request.limit = Math.min(PAGE.keys, 2 * request.limit, Math.ceil((PAGE.bytes * kvs.length) / bytes));
        request.key = Buffer.concat([kvs.at(-1)!.key, NUL]);
    }
}

export const hasPrefix = (key: Buffer, prefix: Buffer): boolean => key.subarray(0, prefix.length).equals(prefix);

/** The first key after all keys with the prefix, or the zero byte if there is none. */
export function prefixRangeEnd(prefix: Buffer): Buffer {
    const end = Buffer.from(prefix.toString("latin1").replace(/\xff*$/, ""), "latin1");
    return end.length === 0 ? NUL : end.fill(end.at(-1)! + 1, end.length - 1);
}
