/** The second half of `migrate from`, after the applications have moved. */
import type { V1StatefulSet } from "@kubernetes/client-node";

import { isHealthy } from "../cluster/evidence";
import { readView, replicasOf, variableOf, type View } from "../cluster/view";
import { carryOut, type Plan, type Result, type SafetyOptions } from "../plans/plan";
import { PROGRESS_KEY } from "../procedures/run";
import { afterFirstChange, Refusal } from "../support/errors";
import { say } from "../support/output";
import { withDifferences } from "./copy";
import { deleteUnchanged, describeKeys, hasNoLease, type Differences } from "./differences";
import { volumeProblems } from "./method";
import { record, refuseIfProgressed, type Migration } from "./progress";
import { failIfScaledUp, removeOldMembers } from "./removal";
import { TEMPORARY_KEYS } from "./settings";
import { podNames } from "./source";
import { describeTraffic, isIdle, measureTraffic } from "./traffic";
import { readOwnAccess, saveOwnSnapshot, withEtcd } from "./tunnel";

export async function finish(migration: Migration, options: SafetyOptions): Promise<number> {
    const { cluster, old, progress, stack } = migration;
    const view = await readView(cluster);
    const statefulSet = await old.get<V1StatefulSet>("statefulset", old.name);
    const [problem] = statefulSet ? volumeProblems(statefulSet) : [];
    if (problem) {
        throw new Refusal(`${old.name} has changed. ${problem}`);
    }
    const isFirstRun = progress.stage === "paused";
    if (isFirstRun && !(view.membership && view.members.every(isHealthy))) {
        throw new Refusal("not all new members are healthy.", cluster.command("doctor"));
    }
    const pods = statefulSet ? podNames(statefulSet).reverse() : [];
    const traffic = await measureTraffic(old);
    const late = isFirstRun && progress.method === "copy" ? await findLateChanges(migration) : undefined;
    const plan: Plan = {
        text: [
            ...(isFirstRun
                ? ["Continue only if all applications use the new endpoint. Afterwards, you cannot go back."]
                : []),
            ...(pods.length > 0 ? [describeTraffic(traffic)] : []),
            ...(late?.text ?? []),
            ...(isFirstRun ? ["This saves a snapshot in the working directory."] : []),
            `It scales ${old.name} to 0, one member at a time, and keeps its PVCs and the Helm release.`,
            describeLastUpdate(migration, view),
        ],
        steps: [...pods.map((member) => ({ action: "remove-member" as const, member })), { action: "update" }],
        risks: [...(isIdle(traffic) ? [] : ["outage" as const]), ...(late?.text.length ? ["data-loss" as const] : [])],
    };
    const apply = async () => {
        await refuseIfProgressed(stack, progress);
        await (isFirstRun ? commit(migration, view, late?.deleted ?? []) : stack.refresh());
        return complete(migration, view).catch(afterFirstChange());
    };
    return carryOut(cluster, options, plan, apply, { traffic });
}

function describeLastUpdate({ progress }: Migration, view: View): string {
    if (progress.method === "copy") {
        return "Then pulumi up removes the migration's settings. No member restarts.";
    }
    return replicasOf(view) < 3
        ? "Then pulumi up restarts the new members, which is a short outage. To avoid that, first run: pulumi config set replicas 3 && pulumi up"
        : "Then pulumi up restarts the new members, one at a time.";
}

/** A lease ends on the old cluster when its application moves, so only keys without one count as deleted. */
const findLateChanges = (migration: Migration): Promise<{ text: string[]; deleted: Differences["deletedOnOld"] }> =>
    withDifferences(migration, ({ writtenOnOld, deletedOnOld }) => {
        const deleted = deletedOnOld.filter(hasNoLease);
        const text = [
            ...describeKeys("Deleted on the old cluster since the copy. This deletes them here too", deleted),
            ...describeKeys("Written on the old cluster since the copy, and NOT carried over", writtenOnOld),
        ];
        return { text, deleted };
    }).catch((error: Error) => ({
        text: [
            `Changes on the old cluster since the copy are NOT carried over, because they cannot be read: ${error.message.split("\n")[0]}`,
        ],
        deleted: [],
    }));

/** The last checks, and the step after which there is no way back. */
async function commit(migration: Migration, view: View, deleted: Differences["deletedOnOld"]): Promise<void> {
    const { status, stdout, stderr } = await migration.stack.preview(["--expect-no-changes"]);
    if (status !== 0) {
        throw new Refusal(
            `${stdout}${stderr}\nThe stack has other changes, or its preview fails. Apply them with pulumi up, or revert them.`,
        );
    }
    const snapshot = await saveOwnSnapshot(view);
    say(`- saved ${snapshot}`);
    await withEtcd(await readOwnAccess(view), (etcd) => deleteUnchanged(etcd, deleted));
    await refuseIfProgressed(migration.stack, migration.progress).catch(afterFirstChange(deleted.length > 0));
    await record(migration, { stage: "removing", snapshot });
}

async function complete(migration: Migration, view: View): Promise<Result> {
    const { cluster, old, stack, progress, next } = migration;
    await removeOldMembers(migration);
    await stack.change(TEMPORARY_KEYS.map((key) => [key, undefined]));
    if (!(await stack.up([]))) {
        throw new Error(`pulumi up failed. Fix the cause, and run: ${next}`);
    }
    await failIfScaledUp(migration, 0);
    await stack.change([[PROGRESS_KEY, undefined]]);
    const steps = [
        `Remove the chart from your deployment, so that nothing starts ${old.name} again. Delete its PVCs once you no longer need them.`,
        ...(variableOf(view, "TLS_DIR") ? [] : [`Turn on TLS: ${cluster.command("migrate tls generated")}`]),
        "Enable backups: see docs/backups.md, 'Enable backups'.",
    ];
    const text = [
        `The migration is finished. ${progress.snapshot} is a snapshot from before the old members left.`,
        "Next steps:",
    ];
    return {
        value: { finished: true, snapshot: progress.snapshot, nextSteps: steps },
        text: [...text, ...steps.map((step) => `  - ${step}`)].join("\n"),
    };
}
