/** `migrate from`: creates this stack's cluster from one of the Bitnami chart, and pauses for the applications. */
import type { KubernetesObject } from "@kubernetes/client-node";

import { readObjects } from "../../../cluster/view";
import type { ProcedureOptions } from "../../../procedures/procedure";
import { connectAndVerify } from "../../../stack/connect";
import { locateConfigured, openStack, type Location } from "../../../stack/location";
import { refuseArguments, refuseOtherDeletions } from "../../../stack/refusals";
import type { Stack } from "../../../stack/stack";
import { afterFirstChange, EXIT, Refusal } from "../../../terminal/errors";
import { log } from "../../../terminal/output";
import { carryOut, type Plan, type Result } from "../../../terminal/plan";
import { requireSameObjects } from "./binding";
import { copy } from "./copy";
import { finish } from "./finish";
import { readOwnSettings } from "./own-settings";
import { NO_HELM_UPGRADE, OWN_SETTINGS_WIN, planMigration } from "./plan";
import { printStep } from "./print";
import {
    connectToBoth,
    readProgress,
    record,
    refuseIfProgressed,
    stackFlag,
    type Migration,
    type Progress,
} from "./progress";
import { findOldAccess, readSource, uidsOf, type SourceName } from "./source";
import { checkStorageClass } from "./storage-class";
import { describeTraffic, measureTraffic } from "./traffic";

export async function migrateFrom(source: SourceName, options: ProcedureOptions): Promise<number> {
    const opened = options.print && options.stack === undefined ? undefined : await openStack(options.stack);
    const location = opened && (await locateConfigured(opened.stack, opened.state));
    if (!location || options.print) {
        return printStep(source, options, location);
    }
    const progress = await readProgress(location.stack);
    const places = await connectToBoth(location, progress?.source ?? source, options);
    return places.cluster.adaptErrors(
        progress
            ? proceed(location, { ...places, progress }, source, options)
            : begin(location, places, source, options),
    );
}

async function proceed(
    location: Location,
    migration: Migration,
    source: SourceName,
    options: ProcedureOptions,
): Promise<number> {
    const { progress, next, back } = migration;
    if (progress.source.namespace !== source.namespace || progress.source.name !== source.name) {
        throw new Refusal("the migration from another source is unfinished.", next);
    }
    if (progress.stage === "returning" || progress.stage === "destroying") {
        throw new Refusal("the return to the old cluster is unfinished.", back);
    }
    await readObjects(migration.cluster);
    await requireSameObjects(migration);
    if (progress.stage === "configuring" || progress.stage === "creating") {
        return resume(migration, options);
    }
    await connectAndVerify(location, options);
    return finish(migration, options);
}

async function begin(
    location: Location,
    places: Omit<Migration, "progress">,
    name: SourceName,
    options: ProcedureOptions,
): Promise<number> {
    const { stack, cluster, old } = places;
    if ((await stack.readState()).placeOf()) {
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
    const own = await readOwnSettings(location);
    const plan = planMigration(source, own, { name: cluster.name, stackFlag: stackFlag(stack) });
    const { method, changes, copiesPassword, notCarriedOver, storageClass } = plan;
    const paths = [...changes.map(([path]) => path), ...(copiesPassword ? ["rootPassword"] : [])];
    refuseArguments(stack, paths, places.next);
    const storageWarning = await checkStorageClass(source, storageClass);
    const progress: Progress = {
        subject: "from",
        command: `migrate from ${name.namespace}/${name.name}`,
        source: name,
        clusterId: source.clusterIds[0]!,
        sourceUids: [...uidsOf(source.statefulSet), ...uidsOf(source.claim)],
        storageWarning,
        method,
        changes,
        copiesPassword,
        stage: "configuring",
    };
    const migration = { ...places, progress };
    await previewSettings(migration);
    const apply = async () => {
        await refuseIfProgressed(stack);
        await requireSameObjects(migration);
        await record(migration);
        return configure(migration)
            .then(() => create(migration))
            .catch(afterFirstChange());
    };
    const shown = {
        ...plan,
        text: [...plan.text.map((line) => cluster.adapt(line)), ...(storageWarning ? [storageWarning] : [])],
    };
    return carryOut(cluster, options, shown, apply, { method, changes: Object.fromEntries(changes), notCarriedOver });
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
        await requireSameObjects(migration);
        if (progress.stage === "configuring") {
            await configure(migration);
        } else {
            await stack.refresh();
        }
        await refuseOtherDeletions(stack);
        return create(migration);
    });
}

async function writeSettings(stack: Stack, { old, progress }: Migration): Promise<void> {
    await stack.change(progress.changes);
    if (progress.copiesPassword) {
        await stack.set("rootPassword", (await findOldAccess(old)).password!, "secret");
    }
}

/** Previews the derived settings before the plan is shown, so that a dry run accepts exactly what the real run accepts. */
async function previewSettings(migration: Migration): Promise<void> {
    log("- running a preview with the derived settings");
    await migration.stack.withConfigCopy(async (copy) => {
        await writeSettings(copy, migration);
        const { status, stdout, stderr } = await copy.preview([]);
        if (status !== 0) {
            throw new Refusal(`${stdout}${stderr}\nThe preview refuses the settings. ${OWN_SETTINGS_WIN}`);
        }
        await refuseOtherDeletions(copy);
    });
}

async function configure(migration: Migration): Promise<void> {
    const { stack, progress } = migration;
    log("- changing the stack's config");
    await writeSettings(stack, migration);
    await refuseIfProgressed(stack, progress);
    await record(migration, { stage: "creating" });
}

async function create(migration: Migration): Promise<Result> {
    const { stack, cluster, old, progress, next, back } = migration;
    const { method } = progress;
    const verified = method === "copy" ? await copy(migration) : await join(migration);
    const { endpoint, endpoints } = (await stack.readState()).configured!.outputs as {
        endpoint: string;
        endpoints: string[];
    };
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
            ? [`  CA and client certificates: pulumi stack output caCert${stackFlag(stack)}, and docs/clients.md`]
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
