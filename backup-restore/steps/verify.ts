/** Step 3: restores the downloaded snapshot into a temporary etcd, logs in with the root password, and compares the data with the members. */
import { setTimeout as sleep } from "timers/promises";

import type { Connection } from "../../etcd-client/connection";
import {
    CompactedLater,
    compareWithVoters,
    fetchComparableHash,
    fetchHash,
    isCompactedError,
    type Agreement,
    type Hash,
} from "../etcd/hashes";
import { connectTo, fetchVoterUrls, withMember } from "../etcd/members";
import { restoreSnapshot, TemporaryEtcd } from "../etcd/temporary";
import { errorMessage, Failure, formatSeconds, log, MINUTE, SECOND, variable } from "../support";
import { snapshotIn } from "../work-directory";
import { readRecord, writeRecord, type SafetyCopy, type StepContext } from "./records";

const ATTEMPTS = 3;

export async function verify({ directory }: StepContext): Promise<void> {
    const { reason, safetyCopy } = readRecord(directory, "request");
    const { name, ...stored } = readRecord(directory, "copy");
    log(`restoring the download of ${name}`);
    await restoreSnapshot(snapshotIn(directory), directory);
    await using temporary = await TemporaryEtcd.start(directory);
    using restored = await logIn(temporary);
    // The current revision of the restored etcd is of no use, because leases expire there. The snapshot's newest key is older than
    // its compaction if the last change was a deletion. Without a key, etcd is at revision 1.
    const revision = Math.max(1, stored.revision, (await fetchHash(restored, 0)).compactRevision);
    const { answered, ...result } = safetyCopy
        ? await compareWithRecord(restored, revision, safetyCopy)
        : await retryComparison(() => compareWithCluster(restored, revision, stored.clusterId));
    writeRecord(directory, "verify", {
        ...stored,
        ...result,
        members: answered,
        proven: formatSeconds(Date.now()),
        reason,
        namespace: variable("POD_NAMESPACE"),
        stack: process.env.STACK ?? "",
    });
    log(
        `verified: revision ${revision}, hash ${result.hash}; ${result.agreed} of ${answered} members that answered have the same hash`,
    );
}

/** Data whose auth is off accepts any password. It counts as a backup, because a restore turns auth on before it serves. */
const logIn = (temporary: TemporaryEtcd): Promise<Connection> =>
    temporary
        .awaitAnswer(() => connectTo(temporary.url))
        .catch((error: unknown) => {
            const advice = "If the password was rotated during this backup, the next backup will succeed";
            throw error instanceof Failure ? new Failure("login", `the restored ${error.message}. ${advice}`) : error;
        });

/** The members may compact or restart during a comparison. */
export async function retryComparison<T>(compare: () => Promise<T>): Promise<T> {
    for (let attempt = 1; attempt < ATTEMPTS; attempt++) {
        try {
            return await compare();
        } catch (error) {
            log(`comparison ${attempt} of ${ATTEMPTS} failed: ${errorMessage(error)}`);
            await sleep(3 * SECOND);
        }
    }
    return compare();
}

async function compareWithCluster(
    restored: Connection,
    revision: number,
    clusterId: string,
): Promise<Hash & Agreement> {
    const live = await withMember(async (etcd) => ({
        ...(await etcd.position()),
        urls: await fetchVoterUrls(etcd),
    })).catch((error: unknown) => {
        throw new Failure("no-quorum", errorMessage(error));
    });
    if (live.clusterId !== clusterId) {
        throw new Failure(
            "hash",
            `the members belong to cluster ${live.clusterId}, but the snapshot belongs to ${clusterId}`,
        );
    }
    const { hash, compactRevision } = await fetchHash(restored, revision);
    const own = { hash, revision, compactRevision };
    try {
        return { ...own, ...(await compareWithVoters(restored, own, live.urls)) };
    } catch (error) {
        if (error instanceof CompactedLater) {
            await restored
                .call("KV/Compact", { revision: error.compactRevision, physical: true }, MINUTE)
                .catch((cause: unknown) => log(`cannot compact the restored etcd: ${errorMessage(cause)}`));
        }
        throw error;
    }
}

/** Compares with what the members reported before a rollback stopped them. After a compaction in those seconds, no hash is comparable. */
async function compareWithRecord(restored: Connection, revision: number, copy: SafetyCopy): Promise<Hash & Agreement> {
    const { comparison, lastRevision } = copy;
    const then = await fetchHash(restored, comparison.revision).catch((error: unknown) => {
        if (!isCompactedError(error)) {
            throw error;
        }
    });
    const isComparable = then?.compactRevision === comparison.compactRevision;
    if (isComparable && then.hash !== comparison.hash) {
        throw new Failure("hash", `the copy differs from the members at revision ${comparison.revision}`);
    }
    if (!(revision >= lastRevision)) {
        throw new Failure("hash", `the copy ends at revision ${revision}, but writes stopped at ${lastRevision}`);
    }
    const { compactRevision } = await fetchHash(restored, 0);
    const own = await fetchComparableHash(restored, { revision, compactRevision });
    const agreed = isComparable ? comparison.agreed : 0;
    return { hash: own.hash, revision, compactRevision: own.compactRevision, answered: comparison.answered, agreed };
}
