/**
 * The rollout says why etcd does not come up, and ends when that will not change. When Kubernetes refuses its own pod nobody is there to do so,
 * and `pulumi up` would wait for half an hour. So the program, which runs as long, looks after the Job then.
 */
import { setTimeout as sleep } from "timers/promises";

import type { CoreV1Event, V1Job } from "@kubernetes/client-node";
import * as pulumi from "@pulumi/pulumi";

import { answered, apiServerOf, type ApiServer } from "./api-server";
import { providerSettings, type ProviderSettings } from "./kubeconfig";

/** Most Jobs have their pod, and have ended, before the first look. */
const FIRST_LOOK_SECONDS = 60;
const LOOK_SECONDS = 10;
/** From the first look on. In all it is as long as the rollout itself waits for what cannot heal. */
const HOPELESS_SECONDS = 30;

/** What may heal by itself: others give a quota back, a webhook comes back, an account is about to be made. */
const MAY_HEAL =
    /(exceeded|unknown for|insufficient) quota|call(ing)? webhook|error looking up service account|not yet ready to handle|being (terminated|deleted)/;
/** Kept in step with admission_verdict in scripts/job/classify.sh: a test gives both the same texts. */
export const isFinalRefusal = (text: string) =>
    !MAY_HEAL.test(text) && /is forbidden|denied (the )?request|is invalid/.test(text);

/** Whether Kubernetes has not made a pod for that Job yet. */
export const hasNoPod = ({ status = {} }: V1Job) =>
    !status.active && !status.succeeded && !status.failed && !(status.conditions ?? []).length;

/** What Kubernetes said last of why it makes no pod, if only a person can change that. */
export function refusalOf(events: CoreV1Event[]): string | undefined {
    const said = events.filter(({ reason }) => reason === "FailedCreate");
    const time = ({ lastTimestamp }: CoreV1Event) => new Date(lastTimestamp ?? 0).getTime();
    const last = said.sort((a, b) => time(a) - time(b)).at(-1)?.message;
    return last !== undefined && isFinalRefusal(last) ? last.replace(/^Error creating: /, "") : undefined;
}

/** Looks after the rollout of that cluster until `pulumi up` ends, which it never holds up. Nothing in a preview. */
export function watchRollout(cluster: Record<"namespace" | "statefulSet", pulumi.Output<string>>): void {
    if (pulumi.runtime.isDryRun()) {
        return;
    }
    const settings = providerSettings();
    // Known when the StatefulSet is there, and the Job about to be.
    pulumi.all([cluster.namespace, cluster.statefulSet]).apply(([namespace, set]) => {
        void lookAgainAndAgain(lookAfter(settings, namespace, `${set}-rollout`));
    });
}

async function lookAgainAndAgain(look: () => Promise<void>): Promise<never> {
    await pause(FIRST_LOOK_SECONDS);
    for (;;) {
        await answered(look());
        await pause(LOOK_SECONDS);
    }
}

/** The program ends without waiting for that. */
const pause = (seconds: number) => sleep(seconds * 1000, undefined, { ref: false });

/** One look at that Job, which knows since when it has had no pod. */
function lookAfter(settings: ProviderSettings, namespace: string, name: string): () => Promise<void> {
    let seen: { uid?: string; since: number } | undefined;
    let ended: string | undefined;
    return async () => {
        const api = await apiServerOf(settings);
        const job = await api.batch.readNamespacedJob({ name, namespace });
        const uid = job.metadata?.uid;
        // It takes a moment to end, and is told of once.
        if (uid === ended || !hasNoPod(job)) {
            seen = undefined;
            return;
        }
        seen = seen?.uid === uid ? seen! : { uid, since: performance.now() };
        if (performance.now() - seen.since >= HOPELESS_SECONDS * 1000) {
            const refusal = await endRefused(api, namespace, name, uid!);
            if (refusal !== undefined && uid !== ended) {
                ended = uid;
                void pulumi.log.error(
                    `gave up: Kubernetes refuses the pod of Job ${name}, which restarts members and waits for them: ${refusal}. No member was restarted. Mend that, and run pulumi up again`,
                );
            }
        }
    };
}

/** Ends that Job if its pod was refused for good; gives the reason. */
async function endRefused({ core, batch }: ApiServer, namespace: string, name: string, uid: string) {
    const fieldSelector = `involvedObject.uid=${uid},type=Warning`;
    const refusal = refusalOf((await core.listNamespacedEvent({ namespace, fieldSelector })).items);
    if (refusal !== undefined) {
        // As rollout/watch.sh ends it.
        const body = [{ op: "add", path: "/spec/activeDeadlineSeconds", value: 1 }];
        await batch.patchNamespacedJob({ name, namespace, body });
    }
    return refusal;
}
