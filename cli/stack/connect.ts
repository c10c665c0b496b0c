/** Connects to the cluster that a Pulumi stack has created. */
import type { V1ConfigMap } from "@kubernetes/client-node";

import { isInline, REFRESHING_UPDATE } from "../../components/etcd-cluster/for-cli";
import { Project } from "../../stacks/project";
import type { Cluster, Selection, StackRoute } from "../cluster/cluster";
import { findCluster } from "../cluster/select";
import { createPrivateFile } from "../support/private-file";
import { NoCluster, UsageError } from "../terminal/errors";
import { log } from "../terminal/output";
import { locateInState, type Location } from "./location";
import { adaptCommands } from "./printed";
import { chooseAccess } from "./provider";
import { Stack } from "./stack";

/** Without any option, the selected stack of a project helps where the kubeconfig's context leads to no single cluster. */
export async function selectCluster(selection: Selection, canLoseData: boolean): Promise<Cluster> {
    const { kubeconfig, context, namespace, name, stack } = selection;
    if (stack !== undefined) {
        return selectThroughStack(selection);
    }
    try {
        return await findCluster(selection, { canLoseData });
    } catch (error) {
        const mayUseStack = error instanceof UsageError && (kubeconfig ?? context ?? namespace ?? name) === undefined;
        const cluster = mayUseStack && Project.find() && (await selectThroughStack(selection).catch(() => undefined));
        if (!cluster) {
            throw error;
        }
        log(`- using the selected stack's cluster, ${cluster.name} in namespace ${cluster.namespace}`);
        return cluster;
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
