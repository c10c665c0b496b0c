/**
 * Lists the backups in the store. A pod reads the store, because only the pods have its credentials,
 * its network path and its volume. Nothing here needs a member or the CronJob.
 */
import type { V1Job, V1Pod } from "@kubernetes/client-node";

import {
    poll,
    LISTING_CONTAINER,
    parseListing,
    REFRESHING_UPDATE,
    type BackupListing,
    type ListingQuery,
} from "../../components/etcd-cluster/for-cli";
import { inheritedAnnotations } from "../cluster/annotations";
import type { Cluster } from "../cluster/cluster";
import { refuseOtherVersion } from "../cluster/contract-version";
import { copyPodTemplate } from "../cluster/job-template";
import { succeeding } from "../cluster/kubectl";
import { findPodFailure, pollJob } from "../cluster/pods";
import { STOP_SIGNALS } from "../support/signals";
import { formatAge, log, logOnce } from "../terminal/output";

/** In milliseconds: how long the pod may take to start and to finish, and the time between polls. */
const LIMITS = { start: 180_000, finish: 900_000, poll: 1000 };
type Limits = typeof LIMITS;

/** Runs list.sh in a Job and returns its answer. Deletes the Job afterwards, even after a failure or Ctrl-C. */
export async function readListing(cluster: Cluster, query: ListingQuery, limits = LIMITS): Promise<BackupListing> {
    const { kubectl } = cluster;
    const template = await cluster.get<V1Job>("job", cluster.names.backupList);
    if (!template) {
        throw new Error(
            `Job ${cluster.names.backupList} does not exist. Set backup to the store that you want to list, then run pulumi up. If backup is set, the Job was deleted, so run ${REFRESHING_UPDATE}. See docs/backups.md, 'Enable backups'.`,
        );
    }
    refuseOtherVersion([template]);
    // With the template's name as its prefix, the Job's name could exceed the 63 characters of a label.
    const name = `${cluster.name}-list-${Date.now().toString(36)}`;
    const interrupted = new AbortController();
    const interrupt = () => interrupted.abort();
    STOP_SIGNALS.forEach((signal) => process.on(signal, interrupt));
    try {
        const input = JSON.stringify(buildListingJob(name, template, query, limits));
        await succeeding(kubectl.run(["create", "--filename", "-"], { input }), `create Job ${name}`);
        log(`- Job ${name} is reading the store`);
        const pod = await waitForPod(cluster, name, limits, interrupted.signal);
        const logs = kubectl.run(["logs", pod, "--container", LISTING_CONTAINER]);
        return parseListing(await succeeding(logs, `read the log of pod ${pod}`));
    } finally {
        const { status, stderr } = await kubectl.run(["delete", "job", name, "--ignore-not-found", "--wait=false"]);
        if (status !== 0) {
            log(`warning: cannot delete Job ${name}. If it exists, it expires by itself: ${stderr.trim()}`);
        }
        STOP_SIGNALS.forEach((signal) => process.removeListener(signal, interrupt));
    }
}

/** The deadline and the TTL remove the Job if this process is killed. */
function buildListingJob(name: string, suspended: V1Job, query: ListingQuery, limits: Limits): V1Job {
    const { metadata } = suspended;
    const template = copyPodTemplate(suspended);
    const container = template.spec?.containers?.find(({ name }) => name === LISTING_CONTAINER);
    container?.env?.push(...Object.entries(query).map(([name, value]) => ({ name, value })));
    const activeDeadlineSeconds = Math.ceil(limits.finish / 1000) + 60;
    return {
        apiVersion: "batch/v1",
        kind: "Job",
        metadata: { name, labels: metadata?.labels, annotations: inheritedAnnotations(metadata) },
        spec: { backoffLimit: 0, activeDeadlineSeconds, ttlSecondsAfterFinished: 300, template },
    };
}

/** Returns the name of the Job's pod once it has succeeded. Reports each obstacle when it appears. */
async function waitForPod(cluster: Cluster, job: string, limits: Limits, interrupted: AbortSignal): Promise<string> {
    const began = performance.now();
    const report = logOnce();
    let pod: V1Pod | undefined;
    const name = await poll({ everyMs: limits.poll, signal: interrupted }, async () => {
        const { pods, obstacle } = await pollJob(cluster, job);
        if (pod && pods?.length === 0) {
            throw new Error(`the pod of Job ${job} was deleted before it finished`);
        }
        pod = pods?.[0] ?? pod;
        const phase = pod?.status?.phase;
        if (phase === "Succeeded") {
            return pod!.metadata!.name!;
        }
        if (phase === "Failed") {
            throw new Error(`cannot list the backups: ${findPodFailure(pod!) ?? "the pod failed without a message"}`);
        }
        const goal = phase === "Running" ? "finish" : "start";
        const limit = limits[goal];
        if (performance.now() - began >= limit) {
            throw new Error(
                `the pod of Job ${job} did not ${goal} within ${formatAge(limit / 1000)}${obstacle ? `: ${obstacle}` : ""}`,
            );
        }
        if (obstacle) {
            report(`waiting: ${obstacle}`);
        }
        return undefined;
    });
    if (!name) {
        throw new Error("interrupted");
    }
    return name;
}
