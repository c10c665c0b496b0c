/** `migrate back`: returns to the old cluster, after `migrate from` or a join with `joinExisting`. */
import { selectorOf } from "../../components/etcd-cluster/names";
import type { Cluster } from "../cluster/cluster";
import { succeeding } from "../cluster/kubectl";
import { clusterOfStack, selectCluster } from "../cluster/select";
import { joinedUrls, readView, type View } from "../cluster/view";
import { withDifferences } from "../migration/copy";
import { describeKeys } from "../migration/differences";
import { setFrozen, withSource } from "../migration/freeze";
import { leave, readJoined } from "../migration/leave";
import { forget, locate, readProgress, record, refuseIfProgressed, type Migration } from "../migration/progress";
import { readOwnAccess, saveOwnSnapshot, withEtcd } from "../migration/tunnel";
import { carryOut, type Plan, type Result } from "../plans/plan";
import { hasStack, Stack } from "../procedures/stack";
import { afterFirstChange, NoCluster, Refusal } from "../support/errors";
import { say } from "../support/output";
import type { ProcedureOptions } from "./procedure";

const LEAVING = [
    "First move all applications back to the old endpoint.",
    "This removes the new members from the cluster, one at a time. The old members keep every write.",
];

export async function migrateBack(options: ProcedureOptions): Promise<number> {
    const stack = hasStack() ? await Stack.select(options.stack) : undefined;
    const progress = stack && (await readProgress(stack));
    return progress
        ? undoMigration({ ...(await locate(stack, progress.source, options)), progress }, options)
        : undoJoin(await (stack ? clusterOfStack(stack, options) : selectCluster(options, true)), options, stack);
}

/** The user has created this stack, so the user destroys it. */
async function undoJoin(cluster: Cluster, options: ProcedureOptions, stack?: Stack): Promise<number> {
    const view = await readView(cluster);
    if (joinedUrls(view).length === 0) {
        throw new Refusal(`${cluster.name} has no unfinished migration, and none of its pods has joinExisting.`);
    }
    const steps = ((await readJoined(view))?.own ?? []).map(({ name }) => ({
        action: "remove-member" as const,
        member: name,
    }));
    return carryOut(cluster, options, { text: LEAVING, steps, risks: [] }, async () => {
        await leave(cluster).catch(afterFirstChange());
        await stack?.unprotect();
        await deleteAll(cluster, "pods");
        const deletion = cluster.kubectlCommand(`delete pvc -l ${selectorOf(cluster.name)}`);
        const next = stack
            ? `pulumi destroy && ${deletion}`
            : `remove the EtcdCluster from your program, and run pulumi up and the pulumi state unprotect commands that it prints. Then: ${deletion}`;
        return { value: { finished: true, next }, text: `The old cluster serves alone again. To clean up: ${next}` };
    });
}

async function undoMigration(migration: Migration, options: ProcedureOptions): Promise<number> {
    const { cluster, stack, progress, next } = migration;
    if (progress.stage === "removing") {
        throw new Refusal("the removal of the old members has begun, so there is no way back.", next);
    }
    if (progress.stage === "configuring") {
        const text = ["This removes the migration's settings. No member was created."];
        return carryOut(cluster, options, { text, steps: [], risks: [] }, async () => {
            await refuseIfProgressed(stack, progress);
            await forget(migration);
            return { value: { finished: true }, text: "The migration's settings were removed." };
        });
    }
    const view = await readView(cluster).catch((error: Error) =>
        error instanceof NoCluster ? undefined : Promise.reject(error),
    );
    const plan = await planReturn(migration, view);
    return carryOut(cluster, options, plan, async () => {
        await refuseIfProgressed(stack, progress);
        if (progress.stage !== "destroying") {
            await returnToSource(migration, view).catch(afterFirstChange());
        }
        return destroy(migration);
    });
}

async function planReturn(migration: Migration, view?: View): Promise<Plan> {
    const { method, stage, frozen } = migration.progress;
    const end = "It destroys this stack's cluster, deletes its PVCs, and removes the migration's settings.";
    const steps: Plan["steps"] = [{ action: "destroy" }];
    if (stage === "destroying") {
        return { text: [end], steps, risks: [] };
    }
    if (method === "join") {
        await (view && readJoined(view));
        return { text: [...LEAVING, end], steps, risks: [] };
    }
    await withSource(migration, async () => {});
    const resumes = "This lets the old cluster take writes again. Then move all applications back to it.";
    if (!frozen || !view?.state?.formed) {
        return { text: [resumes, end], steps, risks: [] };
    }
    if (!view.membership) {
        const unknown =
            "The new cluster does not answer. Any writes that it has taken are LOST. Its PVCs are kept, and the rest is destroyed.";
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

async function returnToSource(migration: Migration, view?: View): Promise<void> {
    const { cluster, progress } = migration;
    await record(migration, { stage: "returning" });
    if (progress.method === "join") {
        // An update that is still running would create the StatefulSet again.
        await migration.stack.refresh();
        await (view && leave(cluster));
        return record(migration, { stage: "destroying" });
    }
    let snapshot: string | undefined;
    if (view?.membership) {
        await withEtcd(await readOwnAccess(view), (etcd) => setFrozen(etcd, true));
        snapshot = await saveOwnSnapshot(view);
        say(`- saved ${snapshot}`);
    }
    await withSource(migration, (etcd) => setFrozen(etcd, false));
    say("- the old cluster takes writes again");
    await record(migration, { stage: "destroying", snapshot, keepsVolumes: Boolean(view?.state?.formed) && !snapshot });
}

async function destroy(migration: Migration): Promise<Result> {
    const { cluster, stack, progress } = migration;
    const { snapshot, keepsVolumes } = progress;
    say("- destroying the new cluster");
    await stack.refresh();
    await stack.unprotect();
    await stack.destroy();
    // An update that was killed may not have recorded these.
    await deleteAll(cluster, `statefulsets,pods,configmaps${keepsVolumes ? "" : ",persistentvolumeclaims"}`);
    await forget(migration);
    const kept = snapshot ? ` The data of the new cluster is in ${snapshot}.` : "";
    return {
        value: { finished: true, snapshot },
        text: `The old cluster serves alone again, and this stack is empty.${kept}`,
    };
}

async function deleteAll({ kubectl, name }: Cluster, kinds: string): Promise<void> {
    await succeeding(
        kubectl.run(["delete", kinds, `--selector=${selectorOf(name)}`], { seconds: 600 }),
        `delete the ${kinds} of ${name}`,
    );
}
