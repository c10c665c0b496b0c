/** Guards an update of the StatefulSet's size. Pulumi's preview compares it with the state, and does not see a `kubectl scale`. */
import type { V1Pod, V1StatefulSet } from "@kubernetes/client-node";

import type { ClusterState } from "../../contract/cluster-state";
import { unsavedRollbackOf } from "../../contract/safety-copy";
import { namesOf, ordinalsOf } from "../../names";
import { membersOf, rejectionOf, tryRequest, type ApiServer } from "../api/api-server";
import { kubectlFor } from "../api/commands";

export interface Resize {
    name: string;
    namespace: string;
    /** The size in the stack's state. */
    recorded: number;
    desired: number;
}

/** After an interrupted update, the live size differs from the state too, but Pulumi has set it. */
const isSizedByPulumi = ({ metadata }: V1StatefulSet): boolean =>
    (metadata?.managedFields ?? []).some(
        ({ manager, fieldsV1 }) =>
            manager?.startsWith("pulumi-kubernetes") && fieldsV1?.["f:spec"]?.["f:replicas"] !== undefined,
    );

const isReady = ({ metadata, status }: V1Pod): boolean =>
    !metadata?.deletionTimestamp &&
    (status?.conditions ?? []).some((each) => each.type === "Ready" && each.status === "True");

/** Refuses a change of size that the preview does not show, that would end the quorum, or that would take a safety copy away. */
export async function checkScaling(api: ApiServer, resize: Resize): Promise<void> {
    const { name, namespace, recorded, desired } = resize;
    const request = api.apps.readNamespacedStatefulSet({ name, namespace });
    const set = await (recorded > desired ? readOrRefuse(request) : tryRequest(request));
    const live = set?.spec?.replicas;
    if (live === undefined || live === desired) {
        return;
    }
    if (live !== recorded && !isSizedByPulumi(set!)) {
        throw new Error(scaledOutsideError(api, resize, live));
    }
    if (live > desired) {
        const pods = (await readOrRefuse(membersOf(api.core, namespace, name))) ?? [];
        const ready = pods.filter(isReady).map(({ metadata }) => metadata!.name!);
        const remaining = ordinalsOf(desired).map((ordinal) => `${name}-${ordinal}`);
        refuseLossOfQuorum(resize, ready, remaining);
        const leaving = ready.filter((pod) => !remaining.includes(pod));
        await refuseUnsavedSafetyCopy(api, resize, leaving);
    }
}

/** Undefined if the object does not exist. Any other failure is no evidence that members may leave. */
async function readOrRefuse<T>(request: Promise<T>): Promise<T | undefined> {
    const result = await tryRequest(request);
    const rejection = await rejectionOf(request);
    if (result === undefined && rejection?.reason !== "NotFound") {
        throw new Error(
            `refused, no member was changed: the scale-down cannot be checked: ${rejection?.message ?? "the API server does not answer"}. Run this again. If it still fails, and etcd-cluster doctor finds no problem, set preflightChecks to false for this update.`,
        );
    }
    return result;
}

function scaledOutsideError(api: ApiServer, { name, namespace, recorded, desired }: Resize, live: number): string {
    const keep = [
        `To keep ${live}, run this. With new EtcdCluster, replicas is an argument. You can change it afterwards.`,
        `  pulumi config set replicas ${live} && pulumi up`,
    ];
    return [
        `refused, no member was changed: the StatefulSet ${name} was scaled from ${recorded} to ${live} outside Pulumi. This update would scale it from ${live} to ${desired}, which its preview does not show.`,
        ...(live > 0 ? keep : []),
        `To go back to ${recorded} first:`,
        `  ${kubectlFor(api, namespace)} scale statefulset ${name} --replicas=${recorded} && pulumi up`,
    ].join("\n");
}

/** A Ready member has a leader, so the current members have a quorum. Without one, a smaller size stops nothing that serves. */
function refuseLossOfQuorum({ name, namespace }: Resize, ready: string[], remaining: string[]): void {
    const unready = remaining.filter((pod) => !ready.includes(pod));
    if (ready.length > 0 && unready.length >= remaining.length / 2) {
        throw new Error(
            `refused, no member was changed: with replicas ${remaining.length}, etcd would have no quorum, because these remaining members are not Ready: ${unready.join(", ")}. Repair them first, and run pulumi up again. To see how: etcd-cluster doctor -n ${namespace} --name ${name}`,
        );
    }
}

/** A member that is down cannot send its copy, so it may leave. Its PVC is kept. */
async function refuseUnsavedSafetyCopy(api: ApiServer, { name, namespace }: Resize, leaving: string[]): Promise<void> {
    const state = await readOrRefuse(api.core.readNamespacedConfigMap({ name: namesOf(name).clusterState, namespace }));
    const holder = `${name}-${unsavedRollbackOf(state?.data as ClusterState | undefined)?.split(" ")[0]}`;
    if (leaving.includes(holder)) {
        throw new Error(
            `refused, no member was changed: the data from before a rollback is still only on the volume of ${holder}, which would leave. Save it, and run pulumi up again:\n  etcd-cluster snapshot save before-rollback.db --safety-copy -n ${namespace} --name ${name}`,
        );
    }
}
