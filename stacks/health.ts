/**
 * Checks the pods at the end of every update. A `pulumi up` without changes runs no rollout, so it would otherwise succeed
 * silently on a cluster that is down.
 */
import type { V1Pod } from "@kubernetes/client-node";
import * as pulumi from "@pulumi/pulumi";

import type { EtcdCluster } from "../components";
import {
    connectTo,
    hasEngine,
    membersOf,
    REFRESHING_UPDATE,
    reportIgnoredRestart,
    tryRequest,
} from "../components/etcd-cluster/for-stacks";

/** Warns if members are not Ready after the update. Stays silent if the API server does not answer. */
export function warnIfUnhealthy(cluster: EtcdCluster): void {
    if (pulumi.runtime.isDryRun() || !hasEngine()) {
        return;
    }
    // The version resolves when the rollout has finished or was not needed.
    pulumi.all([cluster.namespace, cluster.statefulSet, cluster.version]).apply(async ([namespace, name]) => {
        const api = await connectTo(cluster);
        if (api === undefined) {
            return;
        }
        await reportIgnoredRestart(api, namespace, name, cluster);
        const pods = await tryRequest(membersOf(api.core, namespace, name));
        const warning = pods && healthWarning(namespace, name, pods);
        if (warning !== undefined) {
            await pulumi.log.warn(warning);
        }
    });
}

/** The warning for these member pods, or undefined if all are Ready. Terminating pods are ignored. */
export function healthWarning(namespace: string, name: string, pods: V1Pod[]): string | undefined {
    const members = pods.filter(({ metadata }) => !metadata?.deletionTimestamp);
    if (members.length === 0) {
        return `etcd is down: StatefulSet ${name} has no pods. If it was scaled to 0 or deleted, this starts the members again: ${REFRESHING_UPDATE}`;
    }
    const unready = members.filter(
        ({ status }) => !status?.conditions?.some((each) => each.type === "Ready" && each.status === "True"),
    );
    if (unready.length === 0) {
        return undefined;
    }
    const state = unready.length === members.length ? "etcd is down" : "etcd is degraded";
    return [
        `${state}: ${unready.length} of ${members.length} pods are not Ready. To see why: etcd-cluster doctor -n ${namespace} --name ${name}`,
        ...unready.flatMap(lastCrash),
    ].join("\n");
}

/** scripts/member/crash.sh leaves the cause as the container's termination message; with cgroup v2 an OOM kill leaves only its reason. */
function lastCrash({ metadata, status }: V1Pod): string[] {
    const container = status?.containerStatuses?.find(({ name }) => name === "etcd");
    const { message, reason } = container?.state?.terminated ?? container?.lastState?.terminated ?? {};
    const cause = message?.trim() || (reason === "OOMKilled" ? "out of memory. Raise resources.limits.memory." : "");
    return cause === "" ? [] : [`  ${metadata?.name} last exited with: ${cause}`];
}
