/** `kubectl`: the only way for a printed kubectl command to use a kubeconfig that is stored in a stack. */
import type { Command } from "commander";

import type { Cluster, Selection } from "../../cluster/cluster";
import { waitForExit } from "../../cluster/kubectl";
import { findCluster } from "../../cluster/select";
import { running, described } from "../../command-line";
import { connectAndVerify, connectThrough } from "../../stack/connect";
import { locateConfigured, locateInState } from "../../stack/location";
import { chooseAccess } from "../../stack/provider";
import { Stack } from "../../stack/stack";

export function addKubectl(program: Command): void {
    described(
        program,
        "kubectl",
        "Runs kubectl in the cluster's namespace. With --stack, it can use a kubeconfig that only the stack has.",
        ["kubectl --stack production -- get pods"],
    )
        .argument("<args...>", "the arguments of kubectl, after --")
        .action(running(kubectl));
}

async function kubectl(selection: Selection, args: string[]): Promise<number> {
    const cluster = selection.stack === undefined ? await findCluster(selection) : await reachStack(selection);
    return waitForExit(cluster.kubectl.start(args, "inherit"));
}

/** Connects to the stack's cluster even if its objects do not exist, because a migration prints commands at such times too. */
async function reachStack(selection: Selection): Promise<Cluster> {
    const stack = await Stack.select(selection.stack);
    const state = await stack.readState();
    const isRecorded = state.components.some(
        (each) => state.providerOf(each) && (selection.name ?? each.inputs?.name) === each.inputs?.name,
    );
    const planned = isRecorded ? undefined : await locateConfigured(stack, state);
    const isPlanned = planned !== undefined && (selection.name ?? planned.name) === planned.name;
    const location = isPlanned ? planned : await locateInState(stack, state, selection);
    // The environment's kubeconfig may point at any cluster.
    const needsCheck = location.uid !== undefined && chooseAccess(location, selection).kubeconfig === undefined;
    return needsCheck ? connectAndVerify(location, selection) : connectThrough(location, selection);
}
