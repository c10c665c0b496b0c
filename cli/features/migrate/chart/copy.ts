/** Copies a snapshot of the source into the new stack. The source's writes stop only once the new pods wait for it. */
import * as fs from "fs";

import { poll, COPY_NAME } from "../../../../components/etcd-cluster/for-cli";
import { downloadSnapshot, upload } from "../../../backups/snapshot-file";
import type { Cluster } from "../../../cluster/cluster";
import { succeeding } from "../../../cluster/kubectl";
import { memberAt, readView, type View } from "../../../cluster/view";
import { Refusal } from "../../../terminal/errors";
import { printable, log, logOnce } from "../../../terminal/output";
import { alarmProblems } from "./chart-changes";
import { isFrozen, setFrozen, withSource } from "./freeze";
import { readProgress, record, type Migration } from "./progress";
import { readPods, readStatefulSet } from "./source";
import { OutdatedCopy, verifyCopy } from "./verification";

const POLL_MS = 3000;

/** Runs the update and the copy. Returns the result of the verification, as lines for the user. */
export async function copy(migration: Migration): Promise<string[]> {
    const { cluster, stack, progress, back } = migration;
    const wasFrozen = await withSource(migration, isFrozen);
    if (progress.frozen && !wasFrozen) {
        throw new Refusal("the old cluster has taken writes again, so the copy is outdated. Start over.", back);
    }
    let hasEnded = false;
    const update = stack.up([]).finally(() => (hasEnded = true));
    let freezer: Freezer = wasFrozen ? "earlier run" : "nobody";
    try {
        const view = await awaitPods(migration, () => hasEnded);
        if (!view.members.some(({ report }) => report!.hasData)) {
            await checkBeforeFreezing(migration);
            freezer = wasFrozen ? "earlier run" : "this run";
            await transfer(migration, view);
        }
        // The rollout gives up on a snapshot that takes over ten minutes.
        const mayRetry = hasEnded;
        if (!(await update) && !(mayRetry && (await stack.up([])))) {
            throw new Error("pulumi up failed.");
        }
        await succeeding(
            cluster.call(`${cluster.name}-0`, ["upload", "delete", COPY_NAME]),
            "delete the uploaded file",
        );
        return await verifyCopy(migration);
    } catch (error) {
        const cause = error instanceof Refusal ? error.reason : (error as Error).message;
        const outcome = error instanceof OutdatedCopy ? startOver(migration) : await unfreezeIfSafe(migration, freezer);
        if (!hasEnded) {
            await failRollout(cluster);
        }
        await update;
        throw new Error(`${cause}\n${outcome}`);
    }
}

type Freezer = "nobody" | "earlier run" | "this run";

const startOver = ({ back, next }: Migration): string =>
    `Do not move the applications. To return to the old cluster and start over, run: ${back} && ${next}`;

/**
 * Lets the source take writes again only if no copy can exist. Applications may use the new members as soon as those serve, and a
 * client that only renews a lease leaves no trace.
 */
async function unfreezeIfSafe(migration: Migration, freezer: Freezer): Promise<string> {
    const { cluster, stack, progress, back, next } = migration;
    const retry = `Fix the cause, and run: ${next}`;
    if (freezer === "nobody") {
        return `The old cluster's writes were not stopped.\n${retry}`;
    }
    const giveUp = `To return to the old cluster instead: ${back}`;
    if (
        freezer === "earlier run" ||
        (await cluster.call(`${cluster.name}-0`, ["upload", "is-absent", COPY_NAME])).status !== 0
    ) {
        return `THE OLD CLUSTER'S WRITES STAY STOPPED, because the new cluster may be taking writes.\n${retry}\n${giveUp}`;
    }
    try {
        if ((await readProgress(stack))?.stage !== "creating") {
            return "Another command has continued the migration.";
        }
        await withSource(migration, (etcd) => setFrozen(etcd, false));
    } catch {
        return `THE OLD CLUSTER'S WRITES MAY STILL BE STOPPED.\n${retry}\n${giveUp}`;
    }
    return `The old cluster takes writes again.\nFix the cause, and run: ${progress.frozen ? `${back} && ` : ""}${next}`;
}

/** Fails the rollout Job, which would wait ten minutes for the snapshot. The next update replaces a failed Job. */
async function failRollout({ kubectl, names }: Cluster): Promise<void> {
    const patch = JSON.stringify({ spec: { activeDeadlineSeconds: 1 } });
    await kubectl.run(["patch", "job", names.rollout, "--type=merge", `--patch=${patch}`]);
}

/** Waits for the new pods until the update ends. An unusable password is no error, because its pod may be about to be replaced. */
async function awaitPods({ cluster }: Migration, hasEnded: () => boolean): Promise<View> {
    const report = logOnce();
    const waiting = await poll({ everyMs: POLL_MS }, async () => {
        const isLast = hasEnded();
        const view = await readView(cluster).catch(() => undefined);
        if (view?.statefulSet && view.members.every((member) => member.report) && (!isLast || view.state?.formed)) {
            const { status, stdout } = await cluster.call(`${cluster.name}-0`, ["credentials", "password-problem"]);
            if (status === 0 && stdout === "") {
                return view;
            }
            report(`waiting: ${printable(stdout) || `${cluster.name}-0 does not answer`}`);
        }
        if (isLast) {
            throw new Error("pulumi up has ended, and the new pods do not wait for the snapshot.");
        }
        return undefined;
    });
    return waiting!;
}

/** Repeats the checks of the chart, which may have been upgraded since the plan. */
async function checkBeforeFreezing({ old }: Migration): Promise<void> {
    const statefulSet = await readStatefulSet(old);
    const [problem] = alarmProblems({ statefulSet, pods: await readPods(old, statefulSet) });
    if (problem) {
        throw new Error(`${old.name} has changed. ${problem}`);
    }
}

async function transfer(migration: Migration, view: View): Promise<void> {
    const { cluster, old, progress, back } = migration;
    // A temporary directory may be in memory. After a kill, the next run replaces this file.
    const file = `${cluster.namespace}-${cluster.name}-${COPY_NAME}`;
    try {
        log(
            `\n- stopping the writes of ${old.name}. If this command is interrupted, they stay stopped, so run it again. To undo: ${back}`,
        );
        const snapshot = await withSource(migration, async (etcd) => {
            await setFrozen(etcd, true);
            const { revision } = await etcd.position();
            const { authRevision, enabled: hasAuth } = await etcd.call("Auth/AuthStatus");
            const saved = await downloadSnapshot(etcd, file);
            // The pod may be restoring the upload of an earlier run.
            await record(migration, { frozen: progress.frozen ?? { revision, authRevision, hasAuth } });
            return saved;
        });
        await upload(cluster, memberAt(view, 0), file, snapshot, COPY_NAME);
    } finally {
        fs.rmSync(file, { force: true });
    }
}
