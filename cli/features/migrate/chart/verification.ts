/** Finds what has changed on a frozen source since its snapshot. Its alarm stops neither deletions nor changes to users. */
import { COPY_NAME } from "../../../../components/etcd-cluster/for-cli";
import type { Connection } from "../../../../etcd-client/connection";
import type { KeyValue } from "../../../../etcd-client/messages";
import { readOwnAccess, withEtcd } from "../../../cluster/connection";
import { readView } from "../../../cluster/view";
import { Refusal } from "../../../terminal/errors";
import {
    compareKeys,
    deleteUnchanged,
    describeKeys,
    findEndedLeases,
    hasNoLease,
    listKeys,
    type Differences,
} from "./differences";
import { isFrozen, withSource } from "./freeze";
import type { Migration } from "./progress";

/** The new members' data is not that of the source, so running the command again cannot help. */
export class OutdatedCopy extends Error {}

const NOT_A_COPY = "the new members have data that this command did not copy.";

export async function withDifferences<T>(
    migration: Migration,
    work: (differences: Differences, source: Connection, target: Connection) => T | Promise<T>,
): Promise<T> {
    const { frozen } = migration.progress;
    if (!frozen) {
        throw new OutdatedCopy(NOT_A_COPY);
    }
    const access = await readOwnAccess(await readView(migration.cluster));
    return withSource(migration, (source) =>
        withEtcd(access, async (target) =>
            work(await compareKeys(listKeys(source), listKeys(target), frozen.revision), source, target),
        ),
    );
}

/**
 * Checks that the source has nothing newer than the copy, and repeats its deletions. The snapshot's hash covers its content, so a
 * key that the copy lacks was deleted on the copy. Applications may have moved already, to end the outage.
 */
export async function verifyCopy(migration: Migration): Promise<string[]> {
    const { state } = await readView(migration.cluster);
    return withDifferences(migration, async (differences, source, target) => {
        const { equal, writtenOnNew, deletedOnNew } = differences;
        // After a recovery of the copy, only its keys show where it came from.
        if (equal === 0 && !state?.recovered?.endsWith(` ${COPY_NAME}`)) {
            throw new OutdatedCopy(NOT_A_COPY);
        }
        const changedOnNew = [...writtenOnNew, ...deletedOnNew.filter(hasNoLease)];
        const { deleted, expired, lost } = await classifyChanges(migration, differences, source);
        if (lost.length > 0 && changedOnNew.length === 0) {
            throw new OutdatedCopy(["the copy is outdated.", ...lost].join("\n"));
        }
        await deleteUnchanged(target, deleted);
        const complete = `The copy is complete: ${equal} keys are the same. The old cluster's writes stay stopped.`;
        return [
            ...(lost.length > 0 ? ["BOTH CLUSTERS HAVE CHANGED since the copy.", ...lost] : [complete]),
            ...describeKeys("The copy is in use already. Written or deleted here", changedOnNew),
            ...describeKeys("Deleted on the old cluster meanwhile, and now here too", deleted),
            ...expired,
            ...describeKeys(
                "Expired or deleted here, with a lease",
                deletedOnNew.filter((key) => !hasNoLease(key)),
            ),
        ];
    });
}

export interface LateChanges {
    text: string[];
    /** The keys to delete from the copy too. */
    deleted: KeyValue[];
    losesWrites: boolean;
}

/** Finds the source's changes while the migration was paused. */
export const findLateChanges = (migration: Migration): Promise<LateChanges> =>
    withDifferences(migration, async (differences, source) => {
        const { deleted, expired, lost } = await classifyChanges(migration, differences, source);
        const deletions = describeKeys(
            "Deleted on the old cluster since the copy. This deletes them here too",
            deleted,
        );
        return { text: [...deletions, ...expired, ...lost], deleted, losesWrites: lost.length > 0 };
    }).catch((error: Error) => {
        const { old } = migration;
        throw new Refusal(
            `cannot look for deletions since the copy: ${error instanceof Refusal ? error.why : error.message}\nIf the old cluster is lost for good, run this again after: ${old.kubectlCommand(`scale statefulset ${old.name} --replicas=0`)}`,
        );
    });

/** The source's changes since its snapshot: the keys to delete from the copy too, and lines about the rest. */
interface Changes {
    deleted: KeyValue[];
    expired: string[];
    lost: string[];
}

/** A lease expires on the source when its application moves. So its keys stay in the copy, where they expire unless it is renewed. */
async function classifyChanges(
    { progress }: Migration,
    { writtenOnOld, deletedOnOld }: Differences,
    source: Connection,
): Promise<Changes> {
    const ended = await findEndedLeases(source, deletedOnOld);
    const { authRevision, enabled } = await source.call("Auth/AuthStatus");
    // Enabling auth does not raise the auth revision.
    const { authRevision: frozenRevision, hasAuth } = progress.frozen!;
    return {
        deleted: deletedOnOld.filter(({ lease }) => !ended.has(lease)),
        expired: describeKeys(
            "Expired on the old cluster, and kept while their leases live here",
            deletedOnOld.filter(({ lease }) => ended.has(lease)),
        ),
        lost: [
            ...describeKeys("Written on the old cluster since the copy, and NOT carried over", writtenOnOld),
            ...((await isFrozen(source)) ? [] : ["The old cluster takes writes again, which are NOT carried over."]),
            ...(authRevision === frozenRevision && enabled === hasAuth
                ? []
                : ["Users or roles have changed on the old cluster, which is NOT carried over."]),
        ],
    };
}
