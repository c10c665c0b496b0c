/** `compare` and `apply`: restore the keys below a prefix to their values at a point, in the live cluster. */
import { createInterface } from "readline";
import { setTimeout as sleep } from "timers/promises";

import type { Connection } from "../../etcd-client/connection";
import { MOD_REVISION, NUL, type KeyValue } from "../../etcd-client/messages";
import { listAround } from "../contents/archive";
import { estimateGrowth, USABLE_QUOTA, type Applied, type Difference } from "../contract";
import { withMember } from "../etcd/members";
import { withPastKeys, type PastKey } from "../replay/past-keys";
import { resolve, parseTarget } from "../replay/target";
import { log, MINUTE } from "../support";
import { emit } from "./queries";

/** The size of one transaction, well below etcd's default limits of 128 operations and 1.5 MiB. */
const BATCH = { keys: 32, bytes: 512 << 10 };
const PAGE = { keys: 5000, bytes: 4 << 20 };
const IMPOSSIBLE_REVISION = "-1";

/** Prints each key that differs. */
export async function compare(pointName: string, encodedPrefix: string): Promise<void> {
    const point = await resolve(await listAround(parseTarget(pointName), 1), pointName, "none");
    const prefix = Buffer.from(encodedPrefix, "base64");
    await withPastKeys(point, prefix, log, (past) =>
        withMember((live) => printDifferences(past, fetchKeysBelow(live, prefix))),
    );
}

async function printDifferences(old: Iterator<PastKey>, current: AsyncIterator<KeyValue>): Promise<void> {
    const next = async <T>(keys: Iterator<T> | AsyncIterator<T>) => (await keys.next()).value as T | undefined;
    let a = await next(old);
    let b = await next(current);
    while (a || b) {
        const order = !a ? 1 : !b ? -1 : a.key.compare(b.key);
        const then = order <= 0 ? a : undefined;
        const now = order >= 0 ? b : undefined;
        if (!then || !now || !then.value.equals(now.value)) {
            await emit<"compare">({
                key: (then ?? now)!.key.toString("base64"),
                past: then?.value.toString("base64"),
                current: now?.value.toString("base64"),
                modRevision: now?.modRevision ?? "0",
                hasLease: [then, now].some((kv) => kv !== undefined && kv.lease !== "0") || undefined,
            });
        }
        if (then) {
            a = await next(old);
        }
        if (now) {
            b = await next(current);
        }
    }
}

/** Reads all pages at one revision. The page size follows the size of the values. */
async function* fetchKeysBelow(etcd: Connection, prefix: Buffer): AsyncGenerator<KeyValue> {
    const request = {
        key: prefix,
        rangeEnd: prefixRangeEnd(prefix),
        limit: 8,
        revision: (await etcd.position()).revision,
    };
    for (;;) {
        const { kvs, more } = await etcd.call("KV/Range", request, MINUTE);
        yield* kvs;
        if (!more) {
            return;
        }
        const bytes = kvs.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
        request.limit = Math.min(PAGE.keys, 2 * request.limit, Math.ceil((PAGE.bytes * kvs.length) / bytes));
        request.key = Buffer.concat([kvs.at(-1)!.key, NUL]);
    }
}

function prefixRangeEnd(prefix: Buffer): Buffer {
    const end = Buffer.from(prefix.toString("latin1").replace(/\xff*$/, ""), "latin1");
    return end.length === 0 ? NUL : end.fill(end.at(-1)! + 1, end.length - 1);
}

/** Reads differences from standard input, writes their past values to etcd, and prints the result of each batch. */
export function apply(clusterId: string, quota = "Infinity"): Promise<void> {
    return withMember(async (etcd) => {
        if ((await etcd.position()).clusterId !== clusterId) {
            throw new Error("the cluster was restored since the comparison");
        }
        const reserve = spaceGuard(etcd, USABLE_QUOTA * Number(quota));
        const flush = async (batch: Difference[]) => emit<"apply">(await reserve(batch).then(() => write(etcd, batch)));
        let batch: Difference[] = [];
        let bytes = 0;
        for await (const line of createInterface({ input: process.stdin })) {
            const difference = JSON.parse(line) as Difference;
            const size = 4 * difference.key.length + (difference.past?.length ?? 0) + (difference.current?.length ?? 0);
            if (batch.length >= BATCH.keys || (batch.length > 0 && bytes + size > BATCH.bytes)) {
                await flush(batch);
                batch = [];
                bytes = 0;
            }
            batch.push(difference);
            bytes += size;
        }
        await flush(batch);
    });
}

/** Returns a check that throws if a batch could exceed `limit`. The plan checked the space too, but clients keep writing. */
function spaceGuard(etcd: Connection, limit: number): (batch: Difference[]) => Promise<void> {
    const fetchSize = async () => Number((await etcd.call("Maintenance/Status")).dbSize);
    let uncounted = 0;
    return async (batch) => {
        const growth = batch.reduce((sum, difference) => sum + estimateGrowth(difference), 0);
        if ((await fetchSize()) + uncounted + growth > limit) {
            // dbSize includes a write only after etcd's next backend commit.
            await sleep(500);
            uncounted = 0;
            if ((await fetchSize()) + growth > limit) {
                throw new Error(
                    "the database is nearly full. Free space with etcd-cluster reclaim, or raise quotaBackendBytes",
                );
            }
        }
        uncounted += growth;
    };
}

/** An undo has no mod revision, so this compares the live value. Comparing it in the transaction could exceed the request size. */
async function fetchExpectedRevision(etcd: Connection, { key, current, modRevision }: Difference): Promise<string> {
    if (modRevision !== undefined || current === undefined) {
        return modRevision ?? "0";
    }
    const [live] = (await etcd.call("KV/Range", { key }, MINUTE)).kvs;
    return live?.lease === "0" && live.value.toString("base64") === current ? live.modRevision : IMPOSSIBLE_REVISION;
}

/** Writes each key under its own condition. A key that already has its past value is no conflict: an interrupted run wrote it. */
async function write(etcd: Connection, batch: Difference[]): Promise<Applied> {
    const expected = await Promise.all(batch.map((difference) => fetchExpectedRevision(etcd, difference)));
    const success = batch.map(({ key, past }, index) => ({
        txn: {
            compare: [{ target: MOD_REVISION, key, modRevision: expected[index] }],
            success: [past === undefined ? { remove: { key } } : { put: { key, value: past } }],
            failure: [{ range: { key } }],
        },
    }));
    const { results } = await etcd.call("KV/Txn", { success }, MINUTE);
    const conflicts = batch.filter(({ past }, index) => {
        const { succeeded, results: read } = results[index]!.txn!;
        return !succeeded && read[0]!.range!.kvs[0]?.value.toString("base64") !== past;
    });
    return { written: batch.length - conflicts.length, conflicts: conflicts.map(({ key }) => key) };
}
