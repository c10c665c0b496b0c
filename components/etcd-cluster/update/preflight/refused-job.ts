/**
 * Fails an awaited Job if Kubernetes refuses to create its pod or cannot schedule it, or if an injected sidecar keeps it from ending.
 * A Job normally reports problems itself, but it cannot see these, and `pulumi up` would wait until the Job's deadline.
 */
import type { CoreV1Event, V1Job, V1Pod } from "@kubernetes/client-node";
import * as pulumi from "@pulumi/pulumi";
import { setTimeout as sleep } from "timers/promises";

import { JOB_FAILURE, namesOf } from "../../names";
import { hasNoPod, isFinalRefusal } from "../../new-pod/admission";
import { redacted } from "../../util/redact";
import { describeSidecar, remainingSidecar, SIDECAR_ADVICE } from "../../util/sidecar";
import { listEvents, listJobPods, tryRequest, type ApiServer, type Connect } from "../api/api-server";

/** Most Jobs finish before the first poll. The delay also leaves time for the same `pulumi up` to remove the cause. */
const FIRST_POLL_SECONDS = 30;
const POLL_SECONDS = 10;
/** How many polls in a row must find the pod unschedulable. That leaves an autoscaler a minute to react. */
const UNSCHEDULABLE_POLLS = 5;
/** How many polls in a row must find only a sidecar running. Some sidecars end by themselves. */
const SIDECAR_POLLS = 5;
/** A process that uses the Automation API outlives the update, and must not poll a deleted Job forever. */
const MAX_FAILED_READS = 6;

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
    let failedReads = 0;
    let polls = 0;
    while (api !== undefined && failedReads < MAX_FAILED_READS) {
        const job = await tryRequest(api.batch.readNamespacedJob({ name, namespace }));
        failedReads = job === undefined ? failedReads + 1 : 0;
        if (job?.status?.conditions?.length) {
            return;
        }
        const obstacle = job && (await tryRequest(findObstacle(api, job)));
        polls = obstacle === undefined ? 0 : polls + 1;
        const error = obstacle && polls >= obstacle.polls ? redacted(obstacle.text, secrets) : undefined;
        const body = [
            // A deadline of one second fails the Job, as in scripts/rollout/watch.sh.
            { op: "add", path: "/spec/activeDeadlineSeconds", value: 1 },
            { op: "add", path: `/metadata/annotations/${JOB_FAILURE.replace("/", "~1")}`, value: error },
        ];
        if (error !== undefined && (await tryRequest(api.batch.patchNamespacedJob({ name, namespace, body })))) {
            return pulumi.log.error(`gave up: ${error}`);
        }
        await pause(POLL_SECONDS);
    }
}

/** The timer does not keep the process alive. */
const pause = (seconds: number) => sleep(seconds * 1000, undefined, { ref: false });

interface Obstacle {
    text: string;
    /** How many polls in a row must find the obstacle. */
    polls: number;
}

async function findObstacle(api: ApiServer, job: V1Job): Promise<Obstacle | undefined> {
    const { name } = job.metadata!;
    if (hasNoPod(job)) {
        const refusal = refusalOf(await listEvents(api, job));
        const text = `Kubernetes refuses to create the pod of the Job ${name}: ${refusal}. No further member was restarted. Fix the cause, then run pulumi up again. See docs/troubleshooting.md, 'Kubernetes refuses a pod'.`;
        return refusal === undefined ? undefined : { text, polls: 1 };
    }
    const pods = await listUnreadyPods(api, job);
    const sidecar = findSidecar(job, pods) ?? (await findSidecarBehindGate(api, job));
    if (sidecar) {
        return sidecar;
    }
    const noNode = await whyUnschedulable(api, pods);
    const text = `the pod of the Job ${name} cannot be scheduled: ${noNode} No further member was restarted. Add a node, or change nodeSelector, tolerations or jobAffinity, then run pulumi up again. See docs/production.md, 'Members and Jobs'.`;
    return noNode === undefined ? undefined : { text, polls: UNSCHEDULABLE_POLLS };
}

const listUnreadyPods = async (api: ApiServer, job: V1Job): Promise<V1Pod[]> =>
    job.status?.active && !job.status.ready ? listJobPods(api, job) : [];

function findSidecar(job: V1Job, pods: V1Pod[]): Obstacle | undefined {
    const sidecar = pods.map((pod) => remainingSidecar(job, pod)).find(Boolean);
    if (sidecar === undefined) {
        return undefined;
    }
    const text = `the ${describeSidecar(job, sidecar)}. ${SIDECAR_ADVICE} Then run pulumi up again. See docs/production.md, 'Members and Jobs'.`;
    return { text, polls: SIDECAR_POLLS };
}

/** The gate waits for the backup before a change to end. */
async function findSidecarBehindGate(api: ApiServer, { metadata }: V1Job): Promise<Obstacle | undefined> {
    const { backupGate, beforeChange } = namesOf(metadata!.labels?.["k8s-app"] ?? "");
    if (metadata!.name !== backupGate) {
        return undefined;
    }
    const backup = await tryRequest(
        api.batch.readNamespacedJob({ name: beforeChange, namespace: metadata!.namespace! }),
    );
    return backup && findSidecar(backup, await listUnreadyPods(api, backup));
}

/** The scheduler's reason, unless it is preempting other pods or a node is being added. */
async function whyUnschedulable(api: ApiServer, pods: V1Pod[]): Promise<string | undefined> {
    const pod = pods.find(({ status }) => status?.phase === "Pending" && !status.nominatedNodeName);
    const condition = pod?.status?.conditions?.find(({ reason }) => reason === "Unschedulable");
    return condition && !awaitsNode(await listEvents(api, pod!)) ? condition.message : undefined;
}
