/**
 * Fails the rollout Job if Kubernetes refuses to create its pod. The rollout normally reports problems itself, but without a pod
 * it cannot, and `pulumi up` would wait for half an hour.
 */
import { setTimeout as sleep } from "timers/promises";

import type { CoreV1Event, V1Job } from "@kubernetes/client-node";
import * as pulumi from "@pulumi/pulumi";

import { tryRequest, apiServerOf, type ApiServer } from "./api-server";
import { providerSettings, type ProviderSettings } from "./kubeconfig";

/** Most Jobs finish before the first poll. */
const FIRST_POLL_SECONDS = 60;
const POLL_SECONDS = 10;
/** How long the Job may stay without a pod after the first poll. With that delay it is the 90 s that the rollout waits too. */
const GIVE_UP_SECONDS = 30;

/** Errors that may clear by themselves: quota is released, a webhook returns, or a ServiceAccount is created. */
const TRANSIENT =
    /(exceeded|unknown for|insufficient) quota|call(ing)? webhook|error looking up service account|not yet ready to handle|being (terminated|deleted)/;
/** Must match the admission verdict in scripts/job/classify.sh. The tests run both on the same messages. */
export const isFinalRefusal = (text: string) =>
    !TRANSIENT.test(text) && /is forbidden|denied (the )?request|is invalid/.test(text);

/** Whether Kubernetes has not created a pod for the Job yet. */
export const hasNoPod = ({ status = {} }: V1Job) =>
    !status.active && !status.succeeded && !status.failed && !(status.conditions ?? []).length;

/** The latest reason why Kubernetes cannot create the pod, if that reason is permanent. */
export function refusalOf(events: CoreV1Event[]): string | undefined {
    const failures = events.filter(({ reason }) => reason === "FailedCreate");
    const time = ({ lastTimestamp }: CoreV1Event) => new Date(lastTimestamp ?? 0).getTime();
    const last = failures.sort((a, b) => time(a) - time(b)).at(-1)?.message;
    return last !== undefined && isFinalRefusal(last) ? last.replace(/^Error creating: /, "") : undefined;
}

/** Watches the rollout Job until `pulumi up` ends, without delaying it. Does nothing in a preview. */
export function watchRollout(cluster: Record<"namespace" | "statefulSet", pulumi.Output<string>>): void {
    if (pulumi.runtime.isDryRun()) {
        return;
    }
    const settings = providerSettings();
    // Resolves when the StatefulSet exists, just before the Job is created.
    pulumi.all([cluster.namespace, cluster.statefulSet]).apply(([namespace, set]) => {
        void pollForever(jobPoller(settings, namespace, `${set}-rollout`));
    });
}

async function pollForever(poll: () => Promise<void>): Promise<never> {
    await pause(FIRST_POLL_SECONDS);
    for (;;) {
        await tryRequest(poll());
        await pause(POLL_SECONDS);
    }
}

/** The timer does not keep the process alive. */
const pause = (seconds: number) => sleep(seconds * 1000, undefined, { ref: false });

/** Returns a function that polls the Job once, and tracks how long the Job has had no pod. */
function jobPoller(settings: ProviderSettings, namespace: string, name: string): () => Promise<void> {
    let seen: { uid?: string; since: number } | undefined;
    let reportedUid: string | undefined;
    return async () => {
        const api = await apiServerOf(settings);
        const job = await api.batch.readNamespacedJob({ name, namespace });
        const uid = job.metadata?.uid;
        // A failed Job takes a moment to stop. Report it only once.
        if (uid === reportedUid || !hasNoPod(job)) {
            seen = undefined;
            return;
        }
        seen = seen?.uid === uid ? seen! : { uid, since: performance.now() };
        if (performance.now() - seen.since >= GIVE_UP_SECONDS * 1000) {
            const refusal = await failIfRefused(api, namespace, name, uid!);
            if (refusal !== undefined && uid !== reportedUid) {
                reportedUid = uid;
                void pulumi.log.error(
                    `gave up: Kubernetes refuses to create the pod of the rollout Job ${name}: ${refusal}. No member was restarted. Fix the cause, then run pulumi up again`,
                );
            }
        }
    };
}

/** Fails the Job if its pod was refused permanently, and returns the reason. */
async function failIfRefused({ core, batch }: ApiServer, namespace: string, name: string, uid: string) {
    const fieldSelector = `involvedObject.uid=${uid},type=Warning`;
    const refusal = refusalOf((await core.listNamespacedEvent({ namespace, fieldSelector })).items);
    if (refusal !== undefined) {
        // The same method as in scripts/rollout/watch.sh.
        const body = [{ op: "add", path: "/spec/activeDeadlineSeconds", value: 1 }];
        await batch.patchNamespacedJob({ name, namespace, body });
    }
    return refusal;
}
