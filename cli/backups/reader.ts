/**
 * A temporary pod that reads the store, where no archiver runs. Only the pods have the store's credentials, its network path and
 * its volume. Nothing here needs a member or the CronJob.
 */
import type { V1Job, V1Pod } from "@kubernetes/client-node";

import { poll, REFRESHING_UPDATE } from "../../components/etcd-cluster/for-cli";
import { inheritedAnnotations } from "../cluster/annotations";
import type { Cluster } from "../cluster/cluster";
import { refuseOtherVersion } from "../cluster/contract-version";
import { copyPodTemplate } from "../cluster/job-template";
import { succeeding } from "../cluster/kubectl";
import { findPodFailure, pollJob } from "../cluster/pods";
import { STOP_SIGNALS } from "../support/signals";
import { formatAge, log, logOnce } from "../terminal/output";

/** In milliseconds: how long the pod may take to start, and the time between polls. */
const LIMITS = { start: 180_000, poll: 500 };
type Limits = typeof LIMITS;

/** A backstop for a pod that never starts, or a query that never ends. An unused pod ends by itself within minutes. */
const DEADLINE_SECONDS = 4 * 3600;

export interface Reader {
    pod: string;
    /** Deletes the Job. */
    stop(): Promise<void>;
}

/** Starts a copy of the Job NAME-backup-list. It is deleted after a failure to start, and after Ctrl-C. */
export async function startReader(cluster: Cluster, limits = LIMITS): Promise<Reader> {
    const { kubectl } = cluster;
    const template = await cluster.get<V1Job>("job", cluster.names.backupList);
    if (!template) {
        throw new Error(
            `Job ${cluster.names.backupList} does not exist. Set backup, or recoverStore to only read a store, then run pulumi up. If one is set, the Job was deleted, so run ${REFRESHING_UPDATE}. See docs/backups.md, 'Enable backups'.`,
        );
    }
    refuseOtherVersion([template]);
    // With the template's name as its prefix, the Job's name could exceed the 63 characters of a label.
    const name = `${cluster.name}-list-${Date.now().toString(36)}`;
    const interrupted = new AbortController();
    let deletion: Promise<void> | undefined;
    const stop = () => {
        STOP_SIGNALS.forEach((signal) => process.removeListener(signal, interrupt));
        return (deletion ??= deleteJob(cluster, name));
    };
    const interrupt = (signal: NodeJS.Signals) => interrupted.abort(signal);
    STOP_SIGNALS.forEach((signal) => process.on(signal, interrupt));
    try {
        const input = JSON.stringify(buildJob(name, template));
        await succeeding(kubectl.run(["create", "--filename", "-"], { input }), `create Job ${name}`);
        log(`- Job ${name} is reading the store`);
        const pod = await waitForPod(cluster, name, limits, interrupted.signal);
        interrupted.signal.addEventListener("abort", () => {
            const signal = interrupted.signal.reason as NodeJS.Signals;
            // Without another listener, the signal would have ended this process.
            const isUnhandled = process.listenerCount(signal) === 1;
            void stop().then(() => isUnhandled && process.kill(process.pid, signal));
        });
        return { pod, stop };
    } catch (error) {
        await stop();
        throw error;
    }
}

async function deleteJob({ kubectl }: Cluster, name: string): Promise<void> {
    const { status, stderr } = await kubectl.run(["delete", "job", name, "--ignore-not-found", "--wait=false"]);
    if (status !== 0) {
        log(`warning: cannot delete Job ${name}. If it exists, it expires by itself: ${stderr.trim()}`);
    }
}

/** The deadline and the TTL remove the Job if this process is killed. */
function buildJob(name: string, suspended: V1Job): V1Job {
    const { metadata } = suspended;
    const template = copyPodTemplate(suspended);
    return {
        apiVersion: "batch/v1",
        kind: "Job",
        metadata: { name, labels: metadata?.labels, annotations: inheritedAnnotations(metadata) },
        spec: { backoffLimit: 0, activeDeadlineSeconds: DEADLINE_SECONDS, ttlSecondsAfterFinished: 300, template },
    };
}

/** Returns the name of the Job's pod once all its containers run. Reports each obstacle when it appears. */
async function waitForPod(cluster: Cluster, job: string, limits: Limits, interrupted: AbortSignal): Promise<string> {
    const began = performance.now();
    const report = logOnce();
    let pod: V1Pod | undefined;
    const name = await poll({ everyMs: limits.poll, signal: interrupted }, async () => {
        const { pods, obstacle } = await pollJob(cluster, job);
        if (pod && pods?.length === 0) {
            throw new Error(`the pod of Job ${job} was deleted before it started`);
        }
        pod = pods?.[0] ?? pod;
        const { phase, containerStatuses = [] } = pod?.status ?? {};
        if (phase === "Failed" || containerStatuses.some(({ state }) => state?.terminated)) {
            throw new Error(`cannot read the store: ${findPodFailure(pod!) ?? "the pod ended without a message"}`);
        }
        if (containerStatuses.length > 0 && containerStatuses.every(({ state }) => state?.running)) {
            return pod!.metadata!.name!;
        }
        if (performance.now() - began >= limits.start) {
            throw new Error(
                `the pod of Job ${job} did not start within ${formatAge(limits.start / 1000)}${obstacle ? `: ${obstacle}` : ""}`,
            );
        }
        if (obstacle) {
            report(`waiting: ${obstacle}`);
        }
        return undefined;
    });
    if (!name || interrupted.aborted) {
        throw new Error("interrupted");
    }
    return name;
}
