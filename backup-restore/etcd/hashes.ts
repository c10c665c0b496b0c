/**
 * Compares the data of an etcd with that of the live voters. etcd hashes all keys and values from its compaction revision up to a
 * given revision, so two hashes are comparable only if both sides have compacted at the same revision.
 */
import type { Connection } from "../../etcd-client/connection";
import { NUL } from "../../etcd-client/messages";
import { errorMessage, Failure, log, MINUTE } from "../support";
import { withMember } from "./members";

export interface Hash {
    hash: number;
    /** The hash covers the revisions up to this one. */
    revision: number;
    /** 0 if etcd has never compacted. */
    compactRevision: number;
}

/** How many voters reported a hash, and how many of those hashes matched. */
export interface Agreement {
    answered: number;
    agreed: number;
}

/** The members have compacted at a later revision than the etcd that is compared, which can catch up. */
export class CompactedLater extends Failure {
    constructor(
        readonly compactRevision: number,
        own: number,
    ) {
        super("compacted", `the members compacted at revision ${compactRevision}, but the restored etcd at ${own}`);
    }
}

const COMPACTED = /has been compacted/;
/** etcd reads a database that is not in the page cache page by page. */
const HASHED_BYTES_PER_MILLISECOND = 8000;

/** Hashes up to `revision`, or up to the newest for 0. `newest` is that etcd's current revision. */
export async function fetchHash(etcd: Connection, revision: number): Promise<Hash & { newest: number }> {
    const { dbSize } = await etcd.call("Maintenance/Status");
    const timeout = 2 * MINUTE + Number(dbSize) / HASHED_BYTES_PER_MILLISECOND;
    const { header, hash, compactRevision } = await etcd.call("Maintenance/HashKV", { revision }, timeout);
    const newest = Number(header.revision);
    // An etcd that has never compacted reports -1.
    return { hash, revision: revision || newest, compactRevision: Math.max(0, Number(compactRevision)), newest };
}

/**
 * For the compaction revision itself, etcd 3.5 and later return a hash that they cached before the compaction, unless the request is
 * for the newest revision. So an etcd that is still at that revision is asked again that way. An idle cluster always ends up there.
 */
export async function fetchComparableHash(etcd: Connection, own: Omit<Hash, "hash">): Promise<Hash> {
    const first = await fetchHash(etcd, own.revision);
    if (first.compactRevision === own.compactRevision || first.newest !== own.revision) {
        return first;
    }
    const second = await fetchHash(etcd, 0);
    // A client may have written between the two requests.
    return second.revision === own.revision ? second : first;
}

/**
 * Succeeds if a quorum of the voters answers, and most of the answers match `own`, which is the hash of `etcd`. The voters are asked
 * one at a time, because each reads its whole database.
 */
export async function compareWithVoters(etcd: Connection, own: Hash, voterUrls: string[]): Promise<Agreement> {
    const answers: (Hash & { url: string })[] = [];
    let isBeyond = false;
    for (const url of voterUrls) {
        try {
            answers.push({ ...(await withMember((voter) => fetchComparableHash(voter, own), url)), url });
        } catch (error) {
            log(`cannot read the hash of ${url}: ${errorMessage(error)}`);
            isBeyond ||= COMPACTED.test(errorMessage(error));
        }
    }
    const comparable = answers.filter(({ compactRevision }) => compactRevision === own.compactRevision);
    const differing = comparable.findLast(({ hash }) => hash !== own.hash)?.url;
    const agreed = comparable.filter(({ hash }) => hash === own.hash).length;
    const answered = answers.length;
    const hasQuorum = answered > voterUrls.length / 2;
    if (hasQuorum && agreed > answered / 2) {
        if (differing) {
            log(
                `WARNING: ${differing} differs from the other members at revision ${own.revision}. See docs/troubleshooting.md, 'Alarm CORRUPT'.`,
            );
        }
        return { answered, agreed };
    }
    if (isBeyond) {
        throw new Failure(
            "compacted",
            `the members compacted beyond revision ${own.revision} during the backup, so the snapshot cannot be compared with them`,
        );
    }
    if (!hasQuorum) {
        throw new Failure("no-quorum", `only ${answered} of ${voterUrls.length} voters reported a hash`);
    }
    const later = answers.findLast(({ compactRevision }) => compactRevision > own.compactRevision);
    if (later) {
        throw new CompactedLater(later.compactRevision, own.compactRevision);
    }
    if (differing) {
        const counts = await describeKeyCounts(etcd, differing, own.revision).catch(() => "");
        throw new Failure(
            "hash",
            `the restored etcd differs from the members at revision ${own.revision}: its hash ${own.hash} matches ${agreed} of ${answered} responses${counts}`,
        );
    }
    throw new Failure(
        "compacted",
        `the snapshot ends at revision ${own.revision}, where the members compacted. They have accepted writes since, so they cannot report that hash. The next backup is not affected`,
    );
}

export const isCompactedError = (error: unknown): boolean => COMPACTED.test(errorMessage(error));

async function describeKeyCounts(etcd: Connection, url: string, revision: number): Promise<string> {
    const countKeys = async (each: Connection): Promise<string> =>
        (await each.call("KV/Range", { key: NUL, rangeEnd: NUL, countOnly: true, revision }, MINUTE)).count;
    return `; it has ${await countKeys(etcd)} keys, ${url} has ${await withMember(countKeys, url)}`;
}
