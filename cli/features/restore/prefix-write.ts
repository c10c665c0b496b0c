/** Writes the past values of `restore --prefix` into the serving cluster, in small batches that cannot fill the database. */
import { setTimeout as sleep } from "timers/promises";

import type { Connection } from "../../../etcd-client/connection";
import { MOD_REVISION } from "../../../etcd-client/messages";
import type { Difference } from "./prefix-file";

/** The size of one transaction, well below etcd's default limits of 128 operations and 1.5 MiB. */
const BATCH = { keys: 32, bytes: 512 << 10 };
const IMPOSSIBLE_REVISION = "-1";
const TIMEOUT_MS = 60_000;

/** The share of the quota that a restore of a prefix may fill. The rest is for the clients. */
export const USABLE_QUOTA = 0.9;

export interface Applied {
    written: number;
    /** The keys that changed since the comparison. */
    conflicts: string[];
}

/** An upper bound for how much writing the value `past` grows the database file, which has pages of 4 KiB. */
export function estimateGrowth({ key, past = "" }: Difference): number {
    const bytes = 64 + 0.75 * (key.length + past.length);
    return bytes < 512 ? 1.25 * bytes : bytes + Math.min(bytes, 4096);
}

/** Yields the result of each batch. */
export async function* writeDifferences(
    etcd: Connection,
    differences: AsyncIterable<Difference>,
    quota: number,
): AsyncGenerator<Applied> {
    const reserve = spaceGuard(etcd, USABLE_QUOTA * quota);
    for await (const batch of inBatches(differences)) {
        await reserve(batch);
        yield await write(etcd, batch);
    }
}

async function* inBatches(differences: AsyncIterable<Difference>): AsyncGenerator<Difference[]> {
    let batch: Difference[] = [];
    let bytes = 0;
    for await (const difference of differences) {
        // An undo reads the current value. The response of a conflict holds it too.
        const size = 4 * difference.key.length + (difference.past?.length ?? 0) + (difference.current?.length ?? 0);
        if (batch.length >= BATCH.keys || (batch.length > 0 && bytes + size > BATCH.bytes)) {
            yield batch;
            batch = [];
            bytes = 0;
        }
        batch.push(difference);
        bytes += size;
    }
    yield batch;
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
    const [live] = (await etcd.call("KV/Range", { key }, TIMEOUT_MS)).kvs;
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
    const { results } = await etcd.call("KV/Txn", { success }, TIMEOUT_MS);
    const conflicts = batch.filter(({ past }, index) => {
        const { succeeded, results: read } = results[index]!.txn!;
        return !succeeded && read[0]!.range!.kvs[0]?.value.toString("base64") !== past;
    });
    return { written: batch.length - conflicts.length, conflicts: conflicts.map(({ key }) => key) };
}
