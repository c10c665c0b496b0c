/** Copies a snapshot of the source into the new stack. The source's writes stop only once the new pods wait for it. */
import * as fs from "fs";
import * as os from "os";
import * as path from "path";
import { setTimeout as sleep } from "timers/promises";

import type { Connection } from "../../archiver/etcd/connection";
import type { KeyValue } from "../../archiver/etcd/messages";
import type { Cluster } from "../cluster/cluster";
import { succeeding } from "../cluster/kubectl";
import { DATA_ROOT } from "../cluster/pod-report";
import { memberAt, readView, type View } from "../cluster/view";
import { upload } from "../commands/snapshot";
import { Refusal } from "../support/errors";
import { say } from "../support/output";
import { compareKeys, deleteUnchanged, describeKeys, hasNoLease, listKeys, type Differences } from "./differences";
import { isFrozen, setFrozen, withSource } from "./freeze";
import { probeProblems } from "./method";
import { readProgress, record, type Migration } from "./progress";
import { COPY_NAME } from "./settings";
import { readStatefulSet } from "./source";
import { downloadSnapshot, readOwnAccess, withEtcd } from "./tunnel";

const POLL_MS = 3000;

/** Returns what it has verified, as lines for the user. After a failure, the source takes writes again. */
export async function copy(migration: Migration): Promise<string[]> {
    const { cluster, stack, progress, back } = migration;
    let mustResume = await withSource(migration, isFrozen);
    if (progress.frozen && !mustResume) {
        throw new Refusal("the old cluster has taken writes again, so the copy is outdated. Start over.", back);
    }
    let hasEnded = false;
    const update = stack.up([]).finally(() => (hasEnded = true));
    try {
        const view = await awaitPods(migration, () => hasEnded);
        if (!view.members.some(({ report }) => report!.hasData)) {
            mustResume = true;
            await transfer(migration, view);
        }
        // The rollout gives up on a snapshot that takes over ten minutes.
        const mayRetry = hasEnded;
        if (!(await update) && !(mayRetry && (await stack.up([])))) {
            throw new Error("pulumi up failed.");
        }
        await succeeding(
            cluster.shell(`${cluster.name}-0`, `rm -f ${DATA_ROOT}/${COPY_NAME}`),
            "delete the uploaded file",
        );
        return await verify(migration);
    } catch (error) {
        const cause = error instanceof Refusal ? error.reason : (error as Error).message;
        const outcome = mustResume ? await resumeWrites(migration) : "The old cluster's writes were not stopped.";
        await (!hasEnded && failRollout(cluster));
        await update;
        throw new Error(
            `${cause}\n${outcome}\nFix the cause, and run: ${progress.frozen ? `${back} && ` : ""}${migration.next}`,
        );
    }
}

/** It would wait ten minutes for the snapshot. The next update replaces a failed Job. */
async function failRollout({ kubectl, names }: Cluster): Promise<void> {
    const patch = JSON.stringify({ spec: { activeDeadlineSeconds: 1 } });
    await kubectl.run(["patch", "job", names.rollout, "--type=merge", `--patch=${patch}`]);
}

/** The update's own time limit bounds this wait. */
async function awaitPods({ cluster }: Migration, hasEnded: () => boolean): Promise<View> {
    for (; ; await sleep(POLL_MS)) {
        const isLast = hasEnded();
        const view = await readView(cluster).catch(() => undefined);
        if (view?.statefulSet && view.members.every(({ report }) => report) && (!isLast || view.state?.formed)) {
            return view;
        }
        if (isLast) {
            throw new Error("pulumi up has ended, and the new pods do not wait for the snapshot.");
        }
    }
}

async function transfer(migration: Migration, view: View): Promise<void> {
    const { cluster, old, progress, back } = migration;
    const [problem] = probeProblems(await readStatefulSet(old));
    if (problem) {
        throw new Error(`${old.name} has changed. ${problem}`);
    }
    const directory = fs.mkdtempSync(path.join(os.tmpdir(), "etcd-cluster-"));
    const file = path.join(directory, COPY_NAME);
    try {
        say(
            `- stopping the writes of ${old.name}. If this command is interrupted, they stay stopped. To undo: ${back}`,
        );
        const snapshot = await withSource(migration, async (etcd) => {
            await setFrozen(etcd, true);
            const { revision } = await etcd.position();
            const { authRevision } = await etcd.call("Auth/AuthStatus");
            const saved = await downloadSnapshot(etcd, file);
            // The pod may be restoring the upload of an earlier run.
            await record(migration, { frozen: progress.frozen ?? { revision, authRevision } });
            return saved;
        });
        await upload(cluster, memberAt(view, 0), file, snapshot, COPY_NAME);
    } finally {
        fs.rmSync(directory, { recursive: true, force: true });
    }
}

async function resumeWrites(migration: Migration): Promise<string> {
    const current = await readProgress(migration.stack).catch(() => undefined);
    if (current && current.stage !== "creating") {
        return "Another command has continued the migration.";
    }
    return withSource(migration, (etcd) => setFrozen(etcd, false)).then(
        () => "The old cluster takes writes again.",
        () => `The old cluster does not answer, so ITS WRITES MAY STILL BE STOPPED. To resume them: ${migration.back}`,
    );
}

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
const verify = (migration: Migration): Promise<string[]> =>
    withDifferences(migration, async ({ equal, writtenOnOld, deletedOnOld, deletedOnNew }, source, target) => {
        const [missing] = describeKeys("the copy lacks writes", [...writtenOnOld, ...deletedOnNew.filter(hasNoLease)]);
        if (missing ?? !(await isFrozen(source))) {
            throw new Error(missing ?? "the alarm of the old cluster was disarmed during the copy.");
        }
        if ((await source.call("Auth/AuthStatus")).authRevision !== migration.progress.frozen!.authRevision) {
            throw new Error("users or roles of the old cluster have changed during the copy.");
        }
        await revokeEndedLeases(source, target, deletedOnOld);
        await deleteUnchanged(target, deletedOnOld);
        return [
            `The copy is complete: ${equal} keys are the same. The old cluster's writes stay stopped.`,
            ...describeKeys("Deleted or expired on the old cluster meanwhile, and now here too", deletedOnOld),
            ...describeKeys("Expired here, because no application has renewed their leases yet", deletedOnNew),
        ];
    });

/** The holder of a lock must not be able to renew a lease that has lost its key. */
async function revokeEndedLeases(source: Connection, target: Connection, deleted: KeyValue[]): Promise<void> {
    for (const id of new Set(deleted.filter((key) => !hasNoLease(key)).map(({ lease }) => lease))) {
        if ((await source.call("Lease/LeaseTimeToLive", { id })).grantedTtl === "0") {
            await target.call("Lease/LeaseRevoke", { id }).catch((error: Error) => {
                if (!error.message.includes("lease not found")) {
                    throw error;
                }
            });
        }
    }
}
