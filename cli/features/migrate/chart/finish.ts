/** The second half of `migrate from`, after the applications have moved. */
import { withMember } from "../../../cluster/connection";
import { isHealthy } from "../../../cluster/evidence";
import { readView, desiredReplicas, memberVariable, type View } from "../../../cluster/view";
import { PROGRESS_KEY } from "../../../procedures/run";
import { refuseOtherChanges, refuseOtherDeletions, refuseOtherSize } from "../../../stack/refusals";
import { afterFirstChange, Refusal } from "../../../terminal/errors";
import { log } from "../../../terminal/output";
import { carryOut, type Plan, type Result, type SafetyOptions } from "../../../terminal/plan";
import { readBoundSource } from "./binding";
import { volumeProblems } from "./chart-changes";
import { deleteUnchanged } from "./differences";
import { record, refuseIfProgressed, type Migration } from "./progress";
import { failIfScaledUp, removeOldMembers } from "./removal";
import { TEMPORARY_KEYS } from "./settings";
import { podNames } from "./source";
import { describeTraffic, isIdle, measureTraffic } from "./traffic";
import { saveOwnSnapshot } from "./tunnel";
import { findLateChanges, type LateChanges } from "./verification";

export async function finish(migration: Migration, options: SafetyOptions): Promise<number> {
    const { cluster, old, progress, stack } = migration;
    const view = await readView(cluster);
    const statefulSet = await readBoundSource(migration);
    const [problem] = statefulSet ? volumeProblems(old, statefulSet) : [];
    if (problem) {
        throw new Refusal(`${old.name} has changed. ${problem}`);
    }
    const isFirstRun = progress.stage === "paused";
    if (isFirstRun && !(view.membership && view.members.every(isHealthy))) {
        throw new Refusal("not all new members are healthy.", cluster.command("doctor"));
    }
    const pods = statefulSet ? podNames(statefulSet).reverse() : [];
    const traffic = await measureTraffic(old);
    const mayHaveClients = pods.length > 0 && !isIdle(traffic);
    if (isFirstRun && mayHaveClients && options.yes && !options.dryRun) {
        throw new Refusal(
            `${describeTraffic(traffic)} Move the applications, or run this without --yes and confirm it.`,
        );
    }
    const compares = isFirstRun && progress.method === "copy" && pods.length > 0;
    const late = compares ? await findLateChanges(migration) : undefined;
    const plan: Plan = {
        text: [
            ...(isFirstRun
                ? ["Continue only if all applications use the new endpoint. Afterwards, you cannot go back."]
                : []),
            ...(pods.length > 0 ? [describeTraffic(traffic)] : []),
            ...(late?.text ?? []),
            ...(isFirstRun ? ["This saves a snapshot in the working directory."] : []),
            `It scales ${old.name} to 0, one member at a time, and keeps any PVCs and the Helm release.`,
            describeLastUpdate(migration, view),
        ],
        steps: [...pods.map((member) => ({ action: "remove-member" as const, member })), { action: "update" }],
        risks: [
            ...(mayHaveClients || (progress.method === "join" && desiredReplicas(view) < 3) ? ["outage" as const] : []),
            ...(late?.losesWrites ? ["data-loss" as const] : []),
        ],
    };
    const apply = async () => {
        await refuseIfProgressed(stack, progress);
        if (isFirstRun) {
            await commit(migration, view, late);
        } else {
            await refuseOtherSize(stack, cluster);
            await stack.refresh();
        }
        return complete(migration, view).catch(afterFirstChange());
    };
    return carryOut(cluster, options, plan, apply, { traffic });
}

function describeLastUpdate({ progress }: Migration, view: View): string {
    if (progress.method === "copy") {
        return "Then pulumi up removes the migration's settings. No member restarts.";
    }
    return desiredReplicas(view) < 3
        ? "Then pulumi up restarts the new members, which is a short outage. To avoid that, first set replicas to 3, and run pulumi up."
        : "Then pulumi up restarts the new members, one at a time.";
}

/** Runs the last checks, and records the stage from which `migrate back` is impossible. */
async function commit(migration: Migration, view: View, confirmed?: LateChanges): Promise<void> {
    await refuseOtherChanges(migration.stack);
    const snapshot = await saveOwnSnapshot(view);
    log(`- saved ${snapshot}`);
    await refuseIfProgressed(migration.stack, migration.progress);
    if (confirmed) {
        const { text, deleted, losesWrites } = await findLateChanges(migration);
        if (losesWrites && !confirmed.losesWrites) {
            throw new Refusal("the old cluster has changed since the plan was shown. Run the command again.");
        }
        text.filter((line) => !confirmed.text.includes(line)).forEach((line) => log(line));
        await withMember(view, (etcd) => deleteUnchanged(etcd, deleted));
    }
    await record(migration, { stage: "removing", snapshot });
}

async function complete(migration: Migration, view: View): Promise<Result> {
    const { cluster, old, stack, progress, next } = migration;
    await removeOldMembers(migration);
    await stack.change(TEMPORARY_KEYS.map((key) => [key, undefined]));
    await refuseOtherDeletions(stack);
    if (!(await stack.up([]))) {
        throw new Error(`pulumi up failed. Fix the cause, and run: ${next}`);
    }
    await failIfScaledUp(migration, 0);
    await stack.change([[PROGRESS_KEY, undefined]]);
    const steps = [
        ...(progress.storageWarning ? [progress.storageWarning] : []),
        `Remove the chart from your deployment, so that nothing starts ${old.name} again. Delete its PVCs once you no longer need them.`,
        ...(memberVariable(view, "TLS_DIR") ? [] : [`Turn on TLS: ${cluster.command("migrate tls generated")}`]),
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
