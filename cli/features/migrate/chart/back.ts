/** `migrate back`: returns to the old cluster, after `migrate from` or a join with `joinExisting`. */
import { REFRESHING_UPDATE, selectorOf } from "../../../../components/etcd-cluster/for-cli";
import type { Cluster } from "../../../cluster/cluster";
import { readOwnAccess, withEtcd } from "../../../cluster/connection";
import { succeeding } from "../../../cluster/kubectl";
import { isOwnMember } from "../../../cluster/old-members";
import { joinedUrls, readView, type View } from "../../../cluster/view";
import { selectForProcedure } from "../../../procedures/perform";
import type { ProcedureOptions } from "../../../procedures/procedure";
import { hasQuorum } from "../../../recovery/plan";
import { locateConfigured, openStack } from "../../../stack/location";
import { refuseDependents } from "../../../stack/refusals";
import type { Stack } from "../../../stack/stack";
import { afterFirstChange, NoCluster, Refusal } from "../../../terminal/errors";
import { log, quoted } from "../../../terminal/output";
import { carryOut, type Plan, type Result } from "../../../terminal/plan";
import { requireSameObjects } from "./binding";
import { describeKeys } from "./differences";
import { setFrozen, withSource } from "./freeze";
import { leave, readJoined, stopJoining } from "./leave";
import { connectToBoth, forget, readProgress, record, refuseIfProgressed, type Migration } from "./progress";
import { saveOwnSnapshot } from "./tunnel";
import { withDifferences } from "./verification";

const LEAVING = [
    "First move all applications back to the old endpoint.",
    "This removes the new members from the cluster, one at a time. The old members keep every write.",
];

export async function migrateBack(options: ProcedureOptions): Promise<number> {
    const opened = await openStack(options.stack);
    const progress = opened && (await readProgress(opened.stack));
    if (!progress) {
        const { cluster, stack } = await selectForProcedure(options);
        return cluster.adaptErrors(undoJoin(cluster, options, stack));
    }
    const location = await locateConfigured(opened.stack, opened.state);
    if (!location) {
        throw new Refusal(
            "the program does not call etcdStack. Restore that call, or upgrade the program to this command's version.",
        );
    }
    const migration = { ...(await connectToBoth(location, progress.source, options)), progress };
    return migration.cluster.adaptErrors(undoMigration(migration, options));
}

/** Undoes a join with `joinExisting`. The user has created that stack, so the command only prints how to destroy it. */
async function undoJoin(cluster: Cluster, options: ProcedureOptions, stack?: Stack): Promise<number> {
    const view = await readView(cluster);
    const destruction =
        stack && `pulumi destroy --stack ${quoted(stack.name!)} ${(await stack.readState()).printedTargets()}`;
    // Without pods, nothing shows that the members have left. If they have not, their protection refuses the destroy.
    if (Number(view.state?.["old-members"]) > 0 && !view.statefulSet && !view.members.some(({ pod }) => pod)) {
        throw new Refusal(
            `${cluster.name} has no StatefulSet and no pods. If an earlier migrate back has deleted them, only the cleanup remains. Otherwise, ${cluster.adapt(REFRESHING_UPDATE)} brings them back.`,
            destruction,
        );
    }
    if (joinedUrls(view).length === 0) {
        throw new Refusal(
            `${cluster.name} has not joined another cluster. A finished migration cannot be undone. To undo an unfinished copy, run this in the directory and with the stack of migrate from.`,
        );
    }
    if (stack) {
        await refuseDependents(stack);
    }
    const steps = ((await readJoined(view))?.own ?? []).map(({ name }) => ({
        action: "remove-member" as const,
        member: name,
    }));
    return carryOut(cluster, options, { text: LEAVING, steps, risks: [] }, async () => {
        await leave(cluster);
        await stack?.unprotect();
        await deleteAll(cluster, "pods");
        const deletion = cluster.kubectlCommand(`delete pvc -l ${selectorOf(cluster.name)}`);
        const next = destruction
            ? `${destruction} && ${deletion}`
            : `remove the EtcdCluster from your program, and run pulumi up and the pulumi state unprotect commands that it prints. Then: ${deletion}`;
        return { value: { finished: true, next }, text: `The old cluster serves alone again. To clean up: ${next}` };
    });
}

async function undoMigration(migration: Migration, options: ProcedureOptions): Promise<number> {
    const { cluster, stack, progress, next } = migration;
    if (progress.stage === "removing") {
        throw new Refusal("the removal of the old members has begun, so there is no way back.", next);
    }
    if (progress.stage === "configuring" && !(await stack.readState()).placeOf()) {
        const text = ["This removes the migration's settings. No member was created."];
        return carryOut(cluster, options, { text, steps: [], risks: [] }, async () => {
            await refuseIfProgressed(stack, progress);
            await forget(migration);
            return { value: { finished: true }, text: "The migration's settings were removed." };
        });
    }
    await requireSameObjects(migration);
    const plan = await planReturn(migration, await readAnyView(cluster));
    return carryOut(cluster, options, plan, async () => {
        await refuseIfProgressed(stack, progress);
        await requireSameObjects(migration);
        const undo = progress.method === "join" ? undoJoining : undoCopy;
        await undo(migration).catch(afterFirstChange());
        return destroy(migration);
    });
}

const readAnyView = (cluster: Cluster): Promise<View | undefined> =>
    readView(cluster).catch((error: Error) => (error instanceof NoCluster ? undefined : Promise.reject(error)));

const checkListedBySource = (migration: Migration): Promise<boolean> =>
    withSource(migration, async (etcd) =>
        (await etcd.call("Cluster/MemberList")).members.some((member) => isOwnMember(migration.cluster, member)),
    );

/** Whether the new members may have votes, or writes that the source has lost. */
const checkJoined = async (migration: Migration, view?: View): Promise<boolean> =>
    (await checkListedBySource(migration)) ||
    (migration.progress.stage !== "destroying" && Boolean(view?.state?.formed));

const mayHaveWrites = ({ progress }: Migration, view?: View): boolean =>
    progress.keepsVolumes ?? (progress.stage === "paused" || Boolean(view?.state?.formed));

async function planReturn(migration: Migration, view?: View): Promise<Plan> {
    const { method, stage } = migration.progress;
    const end = "It destroys this stack's cluster, deletes its PVCs, and removes the migration's settings.";
    const steps: Plan["steps"] = [{ action: "destroy" }];
    if (method === "join") {
        await refuseDependents(migration.stack);
        if ((await checkJoined(migration, view)) && view) {
            await readJoined(view);
        }
        return { text: [...LEAVING, end], steps, risks: [] };
    }
    await withSource(migration, async () => {});
    const resumes = "This lets the old cluster take writes again. Then move all applications back to it.";
    if (!mayHaveWrites(migration, view)) {
        return { text: [resumes, end], steps, risks: [] };
    }
    if (stage === "destroying" || !view || !hasQuorum(view)) {
        const unknown =
            "The new cluster is down. Any writes that it has taken are LOST. It is destroyed, and its PVCs are kept unless deletePvcsOnDestroy is set.";
        return { text: [resumes, unknown], steps, risks: ["data-loss"] };
    }
    const lost = await withDifferences(migration, ({ writtenOnNew, deletedOnNew }) => [
        ...describeKeys("Written on the new cluster, and LOST", writtenOnNew),
        ...describeKeys("Deleted or expired on the new cluster, and back again", deletedOnNew),
    ]);
    const text = [
        resumes,
        ...(lost.length > 0 ? lost : ["No key has changed on the new cluster so far."]),
        "Later writes and changes to users are lost too. A snapshot of the new cluster is saved in the working directory first.",
        end,
    ];
    return { text, steps, risks: ["data-loss"] };
}

/** Removes the new members. It runs at every stage, because an update since the last run would have joined them again. */
async function undoJoining(migration: Migration): Promise<void> {
    const { cluster, stack, progress, back } = migration;
    await stack.refresh();
    if (progress.stage !== "destroying") {
        await record(migration, { stage: "returning" });
    }
    if (await checkJoined(migration, await readAnyView(cluster))) {
        await leave(cluster);
    } else {
        await stopJoining(cluster);
    }
    if (await checkListedBySource(migration)) {
        throw new Error(`a new member has just joined. Run this again: ${back}`);
    }
    await record(migration, { stage: "destroying" });
}

async function undoCopy(migration: Migration): Promise<void> {
    if (migration.progress.stage !== "destroying") {
        const view = await readAnyView(migration.cluster);
        const snapshot = view && hasQuorum(view) ? await freezeAndSave(view) : undefined;
        await record(migration, {
            stage: "destroying",
            snapshot,
            keepsVolumes: !snapshot && mayHaveWrites(migration, view),
        });
    }
    // A copy that is down may come back, and an update would let a frozen one take writes again.
    log("- stopping the new members");
    await deleteAll(migration.cluster, "statefulsets,pods");
    await withSource(migration, (etcd) => setFrozen(etcd, false));
    log("- the old cluster takes writes again");
    // The applications can return only now, so they must not block the steps above.
    await refuseDependents(migration.stack);
    await migration.stack.refresh();
}

async function freezeAndSave(view: View): Promise<string> {
    const access = await readOwnAccess(view);
    log("- stopping the new cluster's writes. If this command is interrupted, run it again");
    await withEtcd(access, (etcd) => setFrozen(etcd, true));
    try {
        return await saveOwnSnapshot(view);
    } catch (error) {
        await withEtcd(access, (etcd) => setFrozen(etcd, false));
        throw new Error(
            `cannot save a snapshot: ${(error as Error).message}. The new cluster takes writes again. Fix the cause, and run this again.`,
        );
    }
}

async function destroy(migration: Migration): Promise<Result> {
    const { cluster, stack, progress } = migration;
    const { snapshot, keepsVolumes } = progress;
    log("- destroying the new cluster");
    await stack.unprotect();
    await stack.destroy();
    // A killed update may have left objects that the state does not record.
    await deleteAll(cluster, `statefulsets,pods,configmaps${keepsVolumes ? "" : ",persistentvolumeclaims"}`);
    await forget(migration);
    const lines = [
        "The old cluster serves alone again, and the new one is destroyed. The next pulumi up would create an empty one.",
        snapshot && `The data of the new cluster is in ${snapshot}.`,
        keepsVolumes &&
            `To delete the new cluster's data: ${cluster.kubectlCommand(`delete pvc -l ${selectorOf(cluster.name)}`)}`,
    ];
    return { value: { finished: true, snapshot }, text: lines.filter(Boolean).join("\n") };
}

async function deleteAll({ kubectl, name }: Cluster, kinds: string): Promise<void> {
    await succeeding(
        kubectl.run(["delete", kinds, `--selector=${selectorOf(name)}`], { seconds: 600 }),
        `delete the ${kinds} of ${name}`,
    );
}
