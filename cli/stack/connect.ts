/** Connects to the cluster that a Pulumi stack has created. */
import { setTimeout as sleep } from "timers/promises";

import type { V1ConfigMap } from "@kubernetes/client-node";

import { isInline, REFRESHING_UPDATE } from "../../components/etcd-cluster/for-cli";
import { Project } from "../../stacks/project";
import type { Cluster, Selection, StackRoute } from "../cluster/cluster";
import { findCluster } from "../cluster/select";
import { createPrivateFile } from "../support/private-file";
import { NoCluster, UsageError } from "../terminal/errors";
import { describePlace, log, quoted, table } from "../terminal/output";
import { locateInState, type Location } from "./location";
import { adaptCommands } from "./printed";
import { chooseAccess } from "./provider";
import { Stack } from "./stack";

/** A Pulumi backend that does not answer must not hold up a recovery. */
const STACK_LIMIT_MS = 20_000;

/** Without any option, the selected stack of a project helps where the kubeconfig's context leads to no single cluster. */
export async function selectCluster(selection: Selection, canLoseData: boolean): Promise<Cluster> {
    const { kubeconfig, context, namespace, name, stack } = selection;
    if (stack !== undefined) {
        return selectThroughStack(selection);
    }
    const mayUseStack = (kubeconfig ?? context ?? namespace ?? name) === undefined && Project.find() !== undefined;
    let found: Cluster;
    try {
        found = await findCluster(selection, { canLoseData });
    } catch (error) {
        const cluster =
            mayUseStack && error instanceof UsageError && (await findInSelectedStack().catch(() => false as const));
        if (!cluster) {
            throw error;
        }
        log(`- using the selected stack's cluster, ${cluster.name} in namespace ${cluster.namespace}`);
        return cluster;
    }
    if (mayUseStack && canLoseData) {
        await refuseIfStackDiffers(found);
    }
    return found;
}

function findInSelectedStack(): Promise<Cluster> {
    const timeout = sleep(STACK_LIMIT_MS, undefined, { ref: false }).then((): never => {
        throw new Error(`no answer within ${STACK_LIMIT_MS / 1000} s.`);
    });
    return Promise.race([selectThroughStack({}), timeout]);
}

/** In the project of a drill, the context may well lead to production. A stack that cannot be read is no evidence that it does not. */
async function refuseIfStackDiffers(found: Cluster): Promise<void> {
    const readUid = async (cluster: Cluster) =>
        (await cluster.get<V1ConfigMap>("configmap", cluster.names.clusterState))?.metadata?.uid;
    const ofStack = await findInSelectedStack().catch((error: Error): never => {
        throw new UsageError(
            `this command can lose data, and cannot tell whether the selected stack has the context's cluster, ${describePlace(found)}: ${error.message}\nFor the context's cluster, add: -n ${found.namespace}`,
        );
    });
    if ((await readUid(ofStack)) !== (await readUid(found))) {
        const choices = table([
            [`  --stack ${quoted(ofStack.route!.selection.stack!)}`, `for ${describePlace(ofStack)}`],
            [`  -n ${found.namespace}`, `for ${describePlace(found)}`],
        ]);
        throw new UsageError(
            `the selected stack has another cluster than your context, and this command can lose data. Add one of:\n${choices.trimEnd()}`,
        );
    }
}

async function selectThroughStack(selection: Selection): Promise<Cluster> {
    const stack = await Stack.select(selection.stack);
    return connectAndVerify(await locateInState(stack, await stack.readState(), selection), selection);
}

/** The stack decides which cluster this is. Options that lead to another one are an error. */
export async function connectAndVerify(location: Location, selection: Selection): Promise<Cluster> {
    const cluster = await connectThrough(location, selection);
    const state = await cluster.get<V1ConfigMap>("configmap", cluster.names.clusterState);
    if (!state || state.metadata?.uid !== location.uid) {
        throw new NoCluster(
            `the stack's cluster, ${location.name} in namespace ${location.namespace}, is not the one that kubectl reaches. Check --kubeconfig, --context and --stack.\nOnly if its ConfigMap ${cluster.names.clusterState} was deleted, run: ${cluster.adapt(REFRESHING_UPDATE)}`,
        );
    }
    return cluster;
}

/** Connects to the stack's Kubernetes cluster, and checks no object. `place` may be another StatefulSet there. */
export function connectThrough(
    location: Location,
    selection: Selection,
    place: Pick<Location, "name" | "namespace"> = location,
): Promise<Cluster> {
    const access = chooseAccess(location, selection);
    const holdsKubeconfig = selection.kubeconfig === undefined && isInline(access.kubeconfig ?? "");
    const kubeconfig = holdsKubeconfig ? createPrivateFile(access.kubeconfig!) : access.kubeconfig;
    const { stack, name, namespace } = location;
    const route: StackRoute = {
        selection: { stack: stack.name, kubeconfig: selection.kubeconfig, context: access.context, namespace, name },
        holdsKubeconfig,
        adapt: (text) => adaptCommands(text, location),
    };
    return findCluster({ ...access, kubeconfig, name: place.name, namespace: place.namespace }, { route });
}
