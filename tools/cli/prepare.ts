/** Cleans up after a killed run: its Pulumi engine, its stack lock, and objects that it created but did not record. */
import * as fs from "fs";
import * as path from "path";

import { isAlive } from "../support/process-identity";
import { say } from "../support/progress";
import { collect } from "../support/run";
import { signal } from "../support/signal";
import { waitFor } from "../support/wait";
import { engineFile, STACK, type Stack } from "./stack";

/** An engine that outlived its command, for example after kill -9, must stop before another one starts. */
async function stopOldEngine(directory: string): Promise<void> {
    const file = engineFile(directory);
    const old = fs.existsSync(file) ? fs.readFileSync(file, "utf8") : "";
    if (!old || !isAlive(old)) {
        return;
    }
    say("- the Pulumi engine of an earlier run is still working on this stack; stopping it");
    const stop = (name: NodeJS.Signals) => {
        signal(Number(old.split(" ")[0]), name);
        return waitFor("the earlier Pulumi engine to exit", () => !isAlive(old), { limit: 60 });
    };
    await stop("SIGINT").catch(() => stop("SIGKILL"));
}

/** Creates the stack if needed, or cleans up after a killed run. The caller holds the target's lock. */
export async function prepareStack(stack: Stack): Promise<void> {
    await stopOldEngine(stack.directory);
    if (!stack.exists()) {
        await stack.read("stack", "init", STACK, "--non-interactive");
        return;
    }
    // No other run is active, so any stack lock was left by a killed one.
    await collect(["pulumi", "cancel", "--yes", "--stack", STACK], { cwd: stack.directory, env: stack.env });
    await adoptPending(stack);
}

interface PendingOperation {
    type: string;
    resource: {
        urn: string;
        type: string;
        provider?: string;
        dependencies?: string[];
        inputs?: { metadata?: { name?: string; namespace?: string } };
    };
}

interface State {
    deployment: { resources: { urn: string; id?: string }[]; pending_operations?: PendingOperation[] };
}

/**
 * A run that is killed between creating an object and recording it leaves a pending operation. This adds the Kubernetes
 * objects that exist to the state and then refreshes it (`refresh --import-pending-creates` of this CLI only forgets
 * them). A random value that was never recorded was never used, so it is generated again.
 * Throws, and leaves the state alone, if it cannot check whether an object exists. Forgetting an object that exists
 * would fail the next run with `already exists`.
 */
export async function adoptPending(stack: Stack): Promise<void> {
    const state = JSON.parse(await stack.read("stack", "export")) as State;
    const pending = state.deployment.pending_operations ?? [];
    const creating = pending.filter(({ type }) => type === "creating");
    if (creating.length === 0) {
        return;
    }
    say("- an earlier run was interrupted while creating objects; adopting the ones that exist");
    for (const { resource } of creating) {
        const { name, namespace } = resource.inputs?.metadata ?? {};
        const kind = resource.type.split(":").pop()!;
        const isObject = resource.type.startsWith("kubernetes:") && name && namespace;
        if (isObject && fitsState(resource, state) && (await exists(stack, kind, name, namespace))) {
            state.deployment.resources.push({ ...resource, id: `${namespace}/${name}` });
        }
    }
    state.deployment.pending_operations = pending.filter(({ type }) => type !== "creating");
    const file = path.join(stack.directory, "adopted.json");
    fs.writeFileSync(file, JSON.stringify(state), { mode: 0o600 });
    await stack.read("stack", "import", "--file", file);
    fs.rmSync(file);
    await stack.read("refresh", "--yes", "--skip-preview", "--suppress-outputs", "--non-interactive");
}

/** Pulumi keeps a pending operation through later updates and a destroy. The program deals with such an object itself. */
function fitsState({ urn, provider, dependencies = [] }: PendingOperation["resource"], { deployment }: State): boolean {
    const references = (deployment.resources ?? []).flatMap((each) => [each.urn, `${each.urn}::${each.id}`]);
    const needed = provider === undefined ? dependencies : [provider, ...dependencies];
    return !references.includes(urn) && needed.every((reference) => references.includes(reference));
}

async function exists(stack: Stack, kind: string, name: string, namespace: string): Promise<boolean> {
    const where = ["--namespace", namespace, "--ignore-not-found", "--output", "name"];
    const { status, stdout, stderr } = await stack.kubectl("get", kind, name, ...where);
    if (status !== 0) {
        throw new Error(`cannot check whether ${kind} ${namespace}/${name} exists: ${stderr.trim()}`);
    }
    return stdout.trim() !== "";
}
