/** Copies a snapshot of the source into the new stack. The source's writes stop only once the new pods wait for it. */
import * as fs from "fs";
import { setTimeout as sleep } from "timers/promises";

import type { Cluster } from "../cluster/cluster";
import { succeeding } from "../cluster/kubectl";
import { DATA_ROOT } from "../cluster/pod-report";
import { memberAt, readView, type View } from "../cluster/view";
import { upload } from "../commands/snapshot";
import { Refusal } from "../support/errors";
import { say } from "../support/output";
import { isFrozen, setFrozen, withSource } from "./freeze";
import { alarmProblems } from "./method";
import { readProgress, record, type Migration } from "./progress";
import { COPY_NAME } from "./settings";
import { readStatefulSet } from "./source";
import { downloadSnapshot } from "./tunnel";
import { verifyCopy } from "./verification";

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
        return await verifyCopy(migration);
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
    const [problem] = alarmProblems(await readStatefulSet(old));
    if (problem) {
        throw new Error(`${old.name} has changed. ${problem}`);
    }
    // A temporary directory may be in memory. After a kill, the next run replaces this file.
    const file = `${cluster.namespace}-${cluster.name}-${COPY_NAME}`;
    try {
        say(
            `\n- stopping the writes of ${old.name}. If this command is interrupted, they stay stopped, so run it again. To undo: ${back}`,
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
        fs.rmSync(file, { force: true });
    }
}

async function resumeWrites(migration: Migration): Promise<string> {
    try {
        if ((await readProgress(migration.stack))?.stage !== "creating") {
            return "Another command has continued the migration.";
        }
        await withSource(migration, (etcd) => setFrozen(etcd, false));
        return "The old cluster takes writes again.";
    } catch {
        return `THE OLD CLUSTER'S WRITES MAY STILL BE STOPPED. To resume them: ${migration.back}`;
    }
}
