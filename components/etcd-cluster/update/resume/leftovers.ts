/** Deals with one object whose creation or deletion an interrupted update has not recorded. */
import type { KubernetesObject, V1Job, V1Pod } from "@kubernetes/client-node";
import * as pulumi from "@pulumi/pulumi";
import { setTimeout as sleep } from "timers/promises";

import { namesOf, REFRESHING_UPDATE } from "../../names";
import { poll } from "../../util/poll";
import { listJobPods, rejectionOf, tryRequest, type ApiServer, type ObjectReference } from "../api/api-server";
import { kubectlFor, leftoverError } from "../api/commands";
import type { Creation, Journal } from "./journal";

export type Leftover = KubernetesObject & ObjectReference;

/** Longer than the grace period of a Job's pod. */
const DELETION_SECONDS = 120;
const POLL_SECONDS = 5;
const REPORT_SECONDS = 60;

/** Whether Pulumi has created the object for the cluster of that name. */
export const isOwn = ({ metadata }: KubernetesObject, cluster: string): boolean =>
    metadata?.labels?.["k8s-app"] === cluster &&
    (metadata.managedFields ?? []).some(({ manager }) => manager?.startsWith("pulumi-kubernetes"));

const hasEnded = ({ status }: V1Pod): boolean => status?.phase === "Succeeded" || status?.phase === "Failed";

/** Whether a pod's spec names the object. True if that cannot be found out. */
async function isInUse({ core }: ApiServer, { metadata }: Leftover): Promise<boolean> {
    const pods = await tryRequest(core.listNamespacedPod({ namespace: metadata.namespace! }));
    return pods?.items.some((pod) => !hasEnded(pod) && JSON.stringify(pod.spec).includes(`"${metadata.name}"`)) ?? true;
}

export async function refuseUnlessDisposable(api: ApiServer, leftover: Leftover): Promise<void> {
    if (leftover.kind === "StatefulSet") {
        throw leftoverError(api, leftover, "This creates it again, and keeps its pods and volumes:");
    }
    if (leftover.kind === "Secret" && (await isInUse(api, leftover))) {
        throw leftoverError(api, leftover, "Pods may use it, and cannot restart while this creates it again:");
    }
}

/** Returns once the object and its pods are gone. A rollout first finishes stopping a member; see scripts/rollout/restart.sh. */
export async function removeLeftover(api: ApiServer, leftover: Leftover, cluster: string): Promise<void> {
    const { kind, metadata } = leftover;
    if (kind === "Job" && metadata.name === namesOf(cluster).restore) {
        await waitForRestore(api, leftover);
    }
    await pulumi.log.info(`deleting the ${kind} ${metadata.name}, which an interrupted update has left`);
    const options = { propagationPolicy: "Foreground", preconditions: { uid: metadata.uid } };
    const rejection = await rejectionOf(
        api.objects.delete(leftover, undefined, undefined, undefined, undefined, undefined, options),
    );
    if (rejection !== undefined && rejection.reason !== "NotFound") {
        throw leftoverError(api, leftover, `It could not be deleted (${rejection.message}). Once that is fixed:`);
    }
    const isGone = async () => (await rejectionOf(api.objects.read(leftover)))?.reason === "NotFound";
    if (!(await poll({ limitMs: DELETION_SECONDS * 1000 }, isGone))) {
        throw leftoverError(api, leftover, "Its deletion has not finished. If that is because a node is down:");
    }
}

/** A restore may have stopped client writes, or the members. It ends by itself, at the latest at its deadline. */
async function waitForRestore(api: ApiServer, job: V1Job): Promise<void> {
    const { name, namespace } = job.metadata!;
    for (let passed = 0; passed < (job.spec?.activeDeadlineSeconds ?? 0); passed += POLL_SECONDS) {
        const pods = await tryRequest(listJobPods(api, job));
        if (pods && !pods.some(isRestoring)) {
            return;
        }
        if (passed % REPORT_SECONDS === 0) {
            await pulumi.log.info(`waiting for the restore that an interrupted update has started (for ${passed} s)`);
        }
        await sleep(POLL_SECONDS * 1000);
    }
    throw new Error(
        `the restore that an interrupted update has started has not ended. Check ${kubectlFor(api, namespace)} describe job ${name}, then run pulumi up again.`,
    );
}

/** Only the container `place` changes anything. */
const isRestoring = ({ status }: V1Pod): boolean =>
    (status?.containerStatuses ?? []).some(({ name, state }) => name === "place" && state?.running !== undefined);

/** Deletes a leftover that is no longer desired, unless it is in use. Its note stays as long as the object does. */
export async function removeIfUnused(journal: Journal, creation: Creation, cluster: string): Promise<void> {
    const { api } = journal;
    const request = api.objects.read<Leftover>(creation);
    const live = await tryRequest(request);
    if (!live && (await rejectionOf(request))?.reason !== "NotFound") {
        return;
    }
    if (live && isOwn(live, cluster)) {
        const isMountable = ["Secret", "ConfigMap", "PersistentVolumeClaim"].includes(live.kind);
        const isPermanent = live.kind === "StatefulSet" || live.metadata.name === namesOf(cluster).clusterState;
        if (isPermanent || (isMountable && (await isInUse(api, live)))) {
            return;
        }
        await removeLeftover(api, live, cluster);
    }
    await journal.endCreation(creation);
}

/** `id` is that of a recorded object. A finished Job may be gone without harm, but not a suspended one, which has yet to be used. */
export async function warnIfMissing(api: ApiServer, { apiVersion, kind, spec }: V1Job, id: string): Promise<void> {
    const [name = "", namespace] = id.split("/").reverse();
    const read = () => api.objects.read({ apiVersion, kind, metadata: { name, namespace } });
    if ((kind !== "Job" || spec?.suspend === true) && (await rejectionOf(read()))?.reason === "NotFound") {
        await pulumi.log.warn(
            `the ${kind} ${name} was deleted, perhaps by an interrupted update or a cleanup tool, and Pulumi has not recorded that. To create it again: ${REFRESHING_UPDATE}`,
        );
    }
}
