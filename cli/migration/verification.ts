/** Finds what has changed on a frozen source since its snapshot. Its alarm stops neither deletions nor changes to users. */
import type { Connection } from "../../archiver/etcd/connection";
import type { KeyValue } from "../../archiver/etcd/messages";
import { readView } from "../cluster/view";
import { Refusal } from "../support/errors";
import { compareKeys, deleteUnchanged, describeKeys, hasNoLease, listKeys, type Differences } from "./differences";
import { isFrozen, withSource } from "./freeze";
import { findEndedLeases, revokeLeases } from "./leases";
import type { Migration } from "./progress";
import { readOwnAccess, withEtcd } from "./tunnel";

/** Runs `work` on the keys that differ between the source and its copy. */
export async function withDifferences<T>(
    migration: Migration,
    work: (differences: Differences, source: Connection, target: Connection) => T | Promise<T>,
): Promise<T> {
    const { frozen } = migration.progress;
    if (!frozen) {
        throw new Error("the new members have data that this command did not copy.");
    }
    const access = await readOwnAccess(await readView(migration.cluster));
    return withSource(migration, (source) =>
        withEtcd(access, async (target) =>
            work(await compareKeys(listKeys(source), listKeys(target), frozen.revision), source, target),
        ),
    );
}

/** The snapshot's hash covers the values. This checks that the source has nothing newer, and repeats its deletions. */
export const verifyCopy = (migration: Migration): Promise<string[]> =>
    withDifferences(migration, async ({ equal, writtenOnOld, deletedOnOld, deletedOnNew }, source, target) => {
        const [missing] = describeKeys("the copy lacks writes", [...writtenOnOld, ...deletedOnNew.filter(hasNoLease)]);
        if (missing ?? !(await isFrozen(source))) {
            throw new Error(missing ?? "the alarm of the old cluster was disarmed during the copy.");
        }
        if (await haveUsersChanged(migration, source)) {
            throw new Error("users or roles of the old cluster have changed during the copy.");
        }
        // The holder of a lock must not be able to renew a lease that has lost its key.
        await revokeLeases(target, await findEndedLeases(source, deletedOnOld));
        await deleteUnchanged(target, deletedOnOld);
        return [
            `The copy is complete: ${equal} keys are the same. The old cluster's writes stay stopped.`,
            ...describeKeys("Deleted or expired on the old cluster meanwhile, and now here too", deletedOnOld),
            ...describeKeys("Expired here, because no application has renewed their leases yet", deletedOnNew),
        ];
    });

export interface LateChanges {
    text: string[];
    /** The keys to delete from the copy too. */
    deleted: KeyValue[];
    losesWrites: boolean;
}

/** The changes during the pause. A lease ends on the source when its application moves, so its keys stay in the copy. */
export const findLateChanges = (migration: Migration): Promise<LateChanges> =>
    withDifferences(migration, async ({ writtenOnOld, deletedOnOld }, source) => {
        const ended = await findEndedLeases(source, deletedOnOld);
        const deleted = deletedOnOld.filter(({ lease }) => !ended.has(lease));
        const lost = [
            ...describeKeys("Written on the old cluster since the copy, and NOT carried over", writtenOnOld),
            ...((await isFrozen(source)) ? [] : ["The old cluster takes writes again, which are NOT carried over."]),
            ...((await haveUsersChanged(migration, source))
                ? ["Users or roles have changed on the old cluster, which is NOT carried over."]
                : []),
        ];
        const text = [
            ...describeKeys("Deleted on the old cluster since the copy. This deletes them here too", deleted),
            ...describeKeys(
                "Expired on the old cluster, and kept while their leases live here",
                deletedOnOld.filter(({ lease }) => ended.has(lease)),
            ),
            ...lost,
        ];
        return { text, deleted, losesWrites: lost.length > 0 };
    }).catch((error: Error) => {
        const { old } = migration;
        throw new Refusal(
            `cannot look for deletions since the copy: ${error instanceof Refusal ? error.why : error.message}\nIf the old cluster is lost for good, run this again after: ${old.kubectlCommand(`scale statefulset ${old.name} --replicas=0`)}`,
        );
    });

const haveUsersChanged = async ({ progress }: Migration, source: Connection): Promise<boolean> =>
    (await source.call("Auth/AuthStatus")).authRevision !== progress.frozen!.authRevision;
