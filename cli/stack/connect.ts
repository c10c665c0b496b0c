/** Connects to the cluster that a Pulumi stack has created. */
import type { V1ConfigMap } from "@kubernetes/client-node";

import { isInline, REFRESHING_UPDATE } from "../../components/etcd-cluster/for-cli";
import type { Cluster, Selection, StackRoute } from "../cluster/cluster";
import { findCluster } from "../cluster/select";
import { createPrivateFile } from "../support/private-file";
import { NoCluster } from "../terminal/errors";
import { locateInState, type Location } from "./location";
import { adaptCommands } from "./printed";
import { chooseAccess } from "./provider";
import { Stack } from "./stack";

export async function selectCluster(selection: Selection, canLoseData: boolean): Promise<Cluster> {
    if (selection.stack === undefined) {
        return findCluster(selection, { canLoseData });
    }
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
