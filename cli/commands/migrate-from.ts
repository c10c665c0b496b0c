/** `migrate from`: creates this stack's cluster from one of the Bitnami chart, and pauses for the applications. */
import type { KubernetesObject } from "@kubernetes/client-node";

import { clusterOfStack } from "../cluster/select";
import { copy } from "../migration/copy";
import { finish } from "../migration/finish";
import { readOwnSettings } from "../migration/own-settings";
import { printStep } from "../migration/print";
import {
    forget,
    locate,
    readProgress,
    record,
    refuseIfProgressed,
    stackFlag,
    type Migration,
    type Progress,
} from "../migration/progress";
import { findOldAccess, readSource, type SourceName } from "../migration/source";
import { describeTraffic, measureTraffic } from "../migration/traffic";
import { NO_HELM_UPGRADE, planMigration } from "../plans/migration";
import { carryOut, type Plan, type Result } from "../plans/plan";
import { hasStack, Stack } from "../procedures/stack";
import { afterFirstChange, EXIT, Refusal } from "../support/errors";
import { say } from "../support/output";
import type { ProcedureOptions } from "./procedure";

export async function migrateFrom(source: SourceName, options: ProcedureOptions): Promise<number> {
    if (options.print || !hasStack()) {
        return printStep(source, options);
    }
    const stack = await Stack.select(options.stack);
    const progress = await readProgress(stack);
    const places = await locate(stack, progress?.source ?? source, options);
    if (!progress) {
        return begin(places, source, options);
    }
    if (progress.source.namespace !== source.namespace || progress.source.name !== source.name) {
        throw new Refusal("the migration from another source is unfinished.", places.next);
    }
    const migration = { ...places, progress };
    switch (progress.stage) {
        case "configuring":
        case "creating":
            return resume(migration, options);
        case "paused":
        case "removing":
            await clusterOfStack(stack, options);
            return finish(migration, options);
        default:
            throw new Refusal("the return to the old cluster is unfinished.", places.back);
    }
}

async function begin(
    places: Omit<Migration, "progress">,
    name: SourceName,
    options: ProcedureOptions,
): Promise<number> {
    const { stack, cluster, old } = places;
    if (await stack.place()) {
        throw new Refusal(
            "this stack has an etcd cluster already, and no unfinished migration. To migrate, create another stack with pulumi stack init.",
        );
    }
    // `migrate back` deletes whatever has this label.
    const [leftover] = await cluster.list<KubernetesObject>(
        "statefulsets,persistentvolumeclaims",
        `--selector=k8s-app=${cluster.name}`,
    );
    if (leftover) {
        throw new Refusal(
            `namespace ${cluster.namespace} has the ${leftover.kind} ${leftover.metadata?.name} of another cluster with this name.`,
            `pulumi config set name ${cluster.name}-new${stackFlag(stack)}`,
        );
    }
    const source = await readSource(old);
    const plan = planMigration(source, await readOwnSettings(stack), cluster.name, stackFlag(stack));
    const { method, changes, copiesPassword, notCarriedOver } = plan;
    const progress: Progress = {
        subject: "from",
        command: `migrate from ${name.namespace}/${name.name}`,
        source: name,
        clusterId: source.clusterIds[0]!,
        method,
        changes,
        copiesPassword,
        stage: "configuring",
    };
    const migration = { ...places, progress };
    const apply = async () => {
        await refuseIfProgressed(stack);
        await record(migration);
        await configure(migration);
        return create(migration).catch(afterFirstChange());
    };
    return carryOut(cluster, options, plan, apply, { method, changes: Object.fromEntries(changes), notCarriedOver });
}

function resume(migration: Migration, options: ProcedureOptions): Promise<number> {
    const { stack, cluster, old, progress, back } = migration;
    const source = `${old.namespace}/${old.name}`;
    const plan: Plan = {
        text: [
            progress.method === "join"
                ? `This continues the join of ${source}.`
                : `This continues the copy of ${source}, which stops its writes. That is an outage.`,
            `Then it pauses for the applications. To give up instead: ${back}`,
        ],
        steps: [{ action: progress.method, source, clusterId: progress.clusterId }],
        risks: progress.method === "copy" ? ["outage"] : [],
    };
    return carryOut(cluster, options, plan, async () => {
        await refuseIfProgressed(stack, progress);
        await (progress.stage === "configuring" ? configure(migration) : stack.refresh());
        return create(migration);
    });
}

/** If the preview refuses the settings, the config returns to what it was. */
async function configure(migration: Migration): Promise<void> {
    const { stack, old, progress } = migration;
    say("- changing the stack's config, and running a preview");
    await stack.change(progress.changes);
    if (progress.copiesPassword) {
        await stack.set("rootPassword", (await findOldAccess(old)).password!, "secret");
    }
    const { status, stdout, stderr } = await stack.preview([]);
    await refuseIfProgressed(stack, progress);
    if (status !== 0) {
        await forget(migration);
        throw new Refusal(
            `${stdout}${stderr}\nThe preview refuses the settings, so they were reverted. Your own settings replace the derived ones.`,
        );
    }
    await record(migration, { stage: "creating" });
}

async function create(migration: Migration): Promise<Result> {
    const { stack, cluster, old, progress, next, back } = migration;
    const { method } = progress;
    const verified = await (method === "copy" ? copy(migration) : join(migration));
    const { endpoint, endpoints } = (await stack.outputs()) as { endpoint: string; endpoints: string[] };
    const traffic = await measureTraffic(old);
    await refuseIfProgressed(stack, progress).catch(afterFirstChange());
    await record(migration, { stage: "paused" });
    const first = "Give the applications these settings. Do not give a client both old and new addresses.";
    const lines = [
        ...verified,
        `Paused. ${first}`,
        `  endpoint: ${endpoint}`,
        `  or each member: ${endpoints.join(",")}`,
        ...(endpoint.startsWith("https:")
            ? ["  CA and client certificates: pulumi stack output caCert, and docs/clients.md"]
            : []),
        "  users and passwords: as before, unless you have set another for root",
        describeTraffic(traffic),
        NO_HELM_UPGRADE,
        `To read a key on the new members: ${cluster.command("etcdctl -- get KEY")}`,
        `To go back: ${back}`,
        `To finish: ${next}`,
    ];
    const value = { finished: false, method, verified, first, endpoint, endpoints, traffic, next, back };
    return { value, text: lines.join("\n"), code: EXIT.unhealthy };
}

async function join({ stack, next, back }: Migration): Promise<string[]> {
    if (!(await stack.up([]))) {
        throw new Error(`pulumi up failed. Fix the cause, and run: ${next}\nTo give up instead: ${back}`);
    }
    return ["The new members have joined. Old and new members serve the same data."];
}
