/**
 * Fails an awaited Job if Kubernetes refuses to create its pod. A Job normally reports problems itself, but without a pod it
 * cannot, and `pulumi up` would wait for half an hour.
 */
import { setTimeout as sleep } from "timers/promises";

import type { CoreV1Event, V1Job } from "@kubernetes/client-node";
import * as pulumi from "@pulumi/pulumi";

import { redacted } from "../util/redact";
import { isFinalRefusal, tryRequest, type ApiServer, type Connect } from "./api-server";

/** Most Jobs finish before the first poll. It also leaves time for a cause that the same `pulumi up` removes. */
const FIRST_POLL_SECONDS = 30;
const POLL_SECONDS = 10;
/** A process that uses the Automation API outlives the update, and must not poll a deleted Job forever. */
const MAX_FAILED_READS = 6;

/** Whether Kubernetes has not created a pod for the Job yet. */
export const hasNoPod = ({ status = {} }: V1Job): boolean =>
    !status.active && !status.succeeded && !status.failed && !(status.conditions ?? []).length;

/** The latest reason why Kubernetes cannot create the pod, if that reason is permanent. */
export function refusalOf(events: CoreV1Event[]): string | undefined {
    const failures = events.filter(({ reason }) => reason === "FailedCreate");
    const time = ({ lastTimestamp }: CoreV1Event) => new Date(lastTimestamp ?? 0).getTime();
    const last = failures.sort((a, b) => time(a) - time(b)).at(-1)?.message;
    return last !== undefined && isFinalRefusal(last) ? last.replace(/^Error creating: /, "") : undefined;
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
    for (let failedReads = 0; api !== undefined && failedReads < MAX_FAILED_READS;) {
        const job = await tryRequest(api.batch.readNamespacedJob({ name, namespace }));
        failedReads = job === undefined ? failedReads + 1 : 0;
        if (job?.status?.conditions?.length) {
            return;
        }
        const refusal = job && hasNoPod(job) ? await tryRequest(failIfRefused(api, job)) : undefined;
        if (refusal !== undefined) {
            const error = `gave up: Kubernetes refuses to create the pod of the Job ${name}: ${refusal}. No further member was restarted. Fix the cause, then run pulumi up again. See docs/troubleshooting.md, 'Kubernetes refuses a pod'.`;
            return pulumi.log.error(redacted(error, secrets));
        }
        await pause(POLL_SECONDS);
    }
}

/** The timer does not keep the process alive. */
const pause = (seconds: number) => sleep(seconds * 1000, undefined, { ref: false });

/** Fails the Job if its pod was refused permanently, and returns the reason. */
async function failIfRefused({ core, batch }: ApiServer, { metadata }: V1Job): Promise<string | undefined> {
    const { name, namespace, uid } = metadata as Record<"name" | "namespace" | "uid", string>;
    const fieldSelector = `involvedObject.uid=${uid},type=Warning`;
    const refusal = refusalOf((await core.listNamespacedEvent({ namespace, fieldSelector })).items);
    if (refusal !== undefined) {
        // The same method as in scripts/rollout/watch.sh.
        const body = [{ op: "add", path: "/spec/activeDeadlineSeconds", value: 1 }];
        await batch.patchNamespacedJob({ name, namespace, body });
    }
    return refusal;
}
