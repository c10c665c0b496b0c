/** `rotate` and `migrate`: runs a procedure on the stack, or prints its next step for a program without `etcdStack`. */
import type { Cluster } from "../cluster/cluster";
import { readObjects } from "../cluster/view";
import { connectAndVerify, selectCluster } from "../stack/connect";
import { locateInState, openStack, seemsConfigured } from "../stack/location";
import { requireProviderCluster } from "../stack/provider";
import type { Stack } from "../stack/stack";
import { EXIT } from "../terminal/errors";
import { print } from "../terminal/output";
import { readAppliedSettings } from "./applied";
import { diffSettings, type Procedure, type ProcedureOptions } from "./procedure";
import { runProcedure } from "./run";

interface Selected {
    cluster: Cluster;
    /** Set if `etcdStack` configures the cluster. */
    stack?: Stack;
}

export async function selectForProcedure(options: ProcedureOptions): Promise<Selected> {
    const opened = options.print ? undefined : await openStack(options.stack);
    if (!opened || !(opened.state.pin || seemsConfigured())) {
        return { cluster: await selectCluster(options, !options.print) };
    }
    const location = await locateInState(opened.stack, opened.state, options);
    requireProviderCluster(location, options);
    return {
        cluster: await connectAndVerify(location, options),
        stack: location.isConfigured ? location.stack : undefined,
    };
}

export async function perform(procedure: Procedure, options: ProcedureOptions): Promise<number> {
    return performOn(await selectForProcedure(options), procedure, options);
}

export async function performOn(
    { cluster, stack }: Selected,
    procedure: Procedure,
    options: ProcedureOptions,
): Promise<number> {
    await cluster.adaptErrors(readObjects(cluster));
    // Another stack may be selected when the user continues after a pause.
    const stackName = options.stack ?? stack?.name;
    const flags = [...(stackName ? ["--stack", stackName] : []), ...(options.print ? ["--print"] : [])];
    const asTyped = { ...procedure, command: [procedure.command, ...flags].join(" ") };
    return cluster.adaptErrors(
        stack ? runProcedure({ cluster, stack, procedure: asTyped }, options) : printStep(cluster, asTyped, options),
    );
}

async function printStep(cluster: Cluster, procedure: Procedure, options: ProcedureOptions): Promise<number> {
    const settings = await readAppliedSettings(cluster);
    const step = procedure.next(settings, cluster);
    if (!step) {
        print(options, { finished: true }, "The cluster has these settings already.");
        return EXIT.ok;
    }
    const { first, effect, isLast = false } = step;
    const changes = diffSettings(settings, step.settings);
    const secrets = procedure.describeSecrets?.(step.settings, cluster) ?? [];
    const edits = changes.map(([path, value]) =>
        value === undefined ? `remove ${path}` : `${path}: ${JSON.stringify(value)}`,
    );
    const lines = [
        ...(first ? [`First: ${first}`] : []),
        "Change these arguments of your EtcdCluster, and run pulumi up:",
        ...[...edits, ...secrets].map((line) => `  ${line}`),
        effect,
        ...(procedure.warning ? [procedure.warning] : []),
        isLast ? "That is the last step." : `For the step after it, run: ${cluster.command(procedure.command)}`,
    ];
    const changed = Object.fromEntries(changes.map(([path, value]) => [path, value ?? null]));
    print(options, { finished: false, first, changes: changed, secrets, effect, isLast }, lines.join("\n"));
    return EXIT.unhealthy;
}
