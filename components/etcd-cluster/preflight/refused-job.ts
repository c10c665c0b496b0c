/**
 * Fails an awaited Job if Kubernetes refuses to create its pod or cannot schedule it. A Job normally reports problems itself,
 * but without a running pod it cannot, and `pulumi up` would wait for half an hour.
 */
import type { CoreV1Event, V1Job, V1Pod } from "@kubernetes/client-node";
import * as pulumi from "@pulumi/pulumi";
import { setTimeout as sleep } from "timers/promises";

import { redacted } from "../util/redact";
import { isFinalRefusal, tryRequest, type ApiServer, type Connect } from "./api-server";

/** Most Jobs finish before the first poll. It also leaves time for a cause that the same `pulumi up` removes. */
const FIRST_POLL_SECONDS = 30;
const POLL_SECONDS = 10;
/** How many polls in a row must find the pod unschedulable. That leaves an autoscaler a minute to react. */
const UNSCHEDULABLE_POLLS = 5;
/** A process that uses the Automation API outlives the update, and must not poll a deleted Job forever. */
const MAX_FAILED_READS = 6;

/** Whether Kubernetes has not created a pod for the Job yet. */
export const hasNoPod = ({ status = {} }: V1Job): boolean =>
    !status.active && !status.succeeded && !status.failed && !(status.conditions ?? []).length;

const timeOf = ({ lastTimestamp, eventTime }: CoreV1Event): number =>
    new Date(lastTimestamp ?? eventTime ?? 0).getTime();

const latest = (events: CoreV1Event[], reasons: string[]): CoreV1Event | undefined =>
    events
        .filter(({ reason = "" }) => reasons.includes(reason))
        .sort((a, b) => timeOf(a) - timeOf(b))
        .at(-1);

/** The latest reason why Kubernetes cannot create the pod, if that reason is permanent. */
export function refusalOf(events: CoreV1Event[]): string | undefined {
    const last = latest(events, ["FailedCreate"])?.message;
    return last !== undefined && isFinalRefusal(last) ? last.replace(/^Error creating: /, "") : undefined;
}

/** Whether the cluster autoscaler or Karpenter is adding a node for the pod with these events. */
function awaitsNode(events: CoreV1Event[]): boolean {
    const last = latest(events, ["TriggeredScaleUp", "Nominated", "NotTriggerScaleUp"]);
    return last !== undefined && last.reason !== "NotTriggerScaleUp";
}

/** Polls a Job that is about to be created, until it has finished, cannot be read, or the process ends. */
export async function watchJob(
    connect: Connect,
    namespace: string,
    name: string,
    secrets: string[] = [],
): Promise<void> {
    await pause(FIRST_POLL_SECONDS);
    const api = await connect();
    for (let failedReads = 0, unschedulable = 0; api !== undefined && failedReads < MAX_FAILED_READS;) {
        const job = await tryRequest(api.batch.readNamespacedJob({ name, namespace }));
        failedReads = job === undefined ? failedReads + 1 : 0;
        if (job?.status?.conditions?.length) {
            return;
        }
        const refusal = job && hasNoPod(job) ? await tryRequest(eventsOf(api, job).then(refusalOf)) : undefined;
        const noNode =
            job?.status?.active && !job.status.ready ? await tryRequest(whyUnschedulable(api, job)) : undefined;
        unschedulable = noNode === undefined ? 0 : unschedulable + 1;
        const error =
            refusal !== undefined
                ? `Kubernetes refuses to create the pod of the Job ${name}: ${refusal}. No further member was restarted. Fix the cause, then run pulumi up again. See docs/troubleshooting.md, 'Kubernetes refuses a pod'.`
                : unschedulable >= UNSCHEDULABLE_POLLS
                  ? `the pod of the Job ${name} cannot be scheduled: ${noNode} No further member was restarted. Add a node, or change nodeSelector, tolerations or jobAffinity, then run pulumi up again. See docs/production.md, 'Members and Jobs'.`
                  : undefined;
        // The same method as in scripts/rollout/watch.sh.
        const body = [{ op: "add", path: "/spec/activeDeadlineSeconds", value: 1 }];
        if (error !== undefined && (await tryRequest(api.batch.patchNamespacedJob({ name, namespace, body })))) {
            return pulumi.log.error(redacted(`gave up: ${error}`, secrets));
        }
        await pause(POLL_SECONDS);
    }
}

/** The timer does not keep the process alive. */
const pause = (seconds: number) => sleep(seconds * 1000, undefined, { ref: false });

async function eventsOf({ core }: ApiServer, { metadata }: V1Job | V1Pod): Promise<CoreV1Event[]> {
    const fieldSelector = `involvedObject.uid=${metadata!.uid}`;
    return (await core.listNamespacedEvent({ namespace: metadata!.namespace!, fieldSelector })).items;
}

/** The scheduler's reason, unless it is preempting other pods or a node is being added. */
async function whyUnschedulable(api: ApiServer, { metadata }: V1Job): Promise<string | undefined> {
    const labelSelector = `controller-uid=${metadata!.uid}`;
    const { items } = await api.core.listNamespacedPod({ namespace: metadata!.namespace!, labelSelector });
    const pod = items.find(({ status }) => status?.phase === "Pending" && !status.nominatedNodeName);
    const condition = pod?.status?.conditions?.find(({ reason }) => reason === "Unschedulable");
    return condition && !awaitsNode(await eventsOf(api, pod!)) ? condition.message : undefined;
}
