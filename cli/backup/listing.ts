/**
 * Lists the backups in the store. A pod reads the store, because only the pods have its credentials,
 * its network path and its volume. Nothing here needs a member or the CronJob.
 */
import { setTimeout as sleep } from "timers/promises";

import type { CoreV1Event, V1ContainerStatus, V1Job, V1Pod, V1PodTemplate } from "@kubernetes/client-node";

import type { Cluster } from "../cluster/cluster";
import { succeeding, type Outcome } from "../cluster/kubectl";
import { ageOf, printable, say } from "../support/output";
import { podOf } from "./template";

type Kubectl = (...args: string[]) => Promise<Outcome>;

/** In milliseconds: how long the pod may take to start and to finish, and the time between polls. */
const LIMITS = { start: 180_000, finish: 900_000, poll: 1000 };
type Limits = typeof LIMITS;

const CONTAINER = "list-backups";
const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

/** Runs list.sh in a Job and returns its log. Deletes the Job afterwards, even after a failure or Ctrl-C. */
export async function readListing(cluster: Cluster, limits = LIMITS): Promise<string> {
    const kubectl: Kubectl = (...args) => cluster.kubectl.run(args);
    const template = await readTemplate(kubectl, cluster.names.backupList);
    // With the template's name as its prefix, it could exceed the 63 characters of a label.
    const name = `${cluster.name}-list-${Date.now().toString(36)}`;
    const interrupted = new AbortController();
    const interrupt = () => interrupted.abort();
    SIGNALS.forEach((signal) => process.on(signal, interrupt));
    try {
        const input = JSON.stringify(jobOf(name, template, limits));
        await succeeding(cluster.kubectl.run(["create", "--filename", "-"], { input }), `create Job ${name}`);
        say(`- Job ${name} is reading the store`);
        const pod = await waitForPod(kubectl, name, limits, interrupted.signal);
        return await succeeding(kubectl("logs", pod, "--container", CONTAINER), `read the log of pod ${pod}`);
    } finally {
        const { status, stderr } = await kubectl("delete", "job", name, "--ignore-not-found", "--wait=false");
        if (status !== 0) {
            say(`warning: cannot delete Job ${name}. If it exists, it expires by itself: ${stderr.trim()}`);
        }
        SIGNALS.forEach((signal) => process.removeListener(signal, interrupt));
    }
}

/** The pod template of the suspended Job `name`. A stack that was last updated by an earlier version has a PodTemplate instead. */
async function readTemplate(kubectl: Kubectl, name: string): Promise<V1PodTemplate> {
    const read = (kind: string) => kubectl("get", kind, name, "--ignore-not-found", "--output", "json");
    const job = await succeeding(read("job"), `read Job ${name}`);
    if (job.trim() !== "") {
        const found = JSON.parse(job) as V1Job;
        return { metadata: found.metadata, template: podOf(found) };
    }
    const { stdout: template } = await read("podtemplate");
    if (template.trim() === "") {
        throw new Error(
            `Job ${name} does not exist. Set backup to the store that you want to list, then run pulumi up. See docs/backups.md, 'Enable backups'.`,
        );
    }
    return JSON.parse(template) as V1PodTemplate;
}

/** The deadline and the TTL remove the Job if this process is killed. */
function jobOf(name: string, { metadata, template }: V1PodTemplate, limits: Limits): V1Job {
    const activeDeadlineSeconds = Math.ceil(limits.finish / 1000) + 60;
    return {
        apiVersion: "batch/v1",
        kind: "Job",
        metadata: { name, labels: metadata?.labels },
        spec: { backoffLimit: 0, activeDeadlineSeconds, ttlSecondsAfterFinished: 300, template: template! },
    };
}

/** Returns the name of the Job's pod once it has succeeded. Reports each obstacle when it appears. */
async function waitForPod(kubectl: Kubectl, job: string, limits: Limits, interrupted: AbortSignal): Promise<string> {
    const began = performance.now();
    const shown = new Set<string>();
    let pod: V1Pod | undefined;
    while (!interrupted.aborted) {
        const pods = await list<V1Pod>(kubectl, "pods", `--selector=job-name=${job}`);
        if (/\((Forbidden|Unauthorized)\)/.test(pods.error ?? "")) {
            throw new Error(`cannot read the pod of Job ${job}: ${pods.error}`);
        }
        if (pod && pods.items?.length === 0) {
            throw new Error(`the pod of Job ${job} was deleted before it finished`);
        }
        pod = pods.items?.[0] ?? pod;
        const phase = pod?.status?.phase;
        if (phase === "Succeeded") {
            return pod!.metadata!.name!;
        }
        if (phase === "Failed") {
            throw new Error(`cannot list the backups: ${failureOf(pod!)}`);
        }
        const isRunning = phase === "Running";
        const obstacle = pods.error ?? (isRunning ? undefined : await obstacleOf(kubectl, job, pod));
        const limit = isRunning ? limits.finish : limits.start;
        if (performance.now() - began >= limit) {
            const what = `the pod of Job ${job} did not ${isRunning ? "finish" : "start"} within ${ageOf(limit / 1000)}`;
            throw new Error(obstacle ? `${what}: ${obstacle}` : what);
        }
        if (obstacle && !shown.has(obstacle)) {
            shown.add(obstacle);
            say(`  waiting: ${obstacle}`);
        }
        await sleep(limits.poll);
    }
    throw new Error("interrupted");
}

/** An error is returned, not thrown, because the API server may be briefly unavailable. */
async function list<T>(kubectl: Kubectl, ...args: string[]): Promise<{ items?: T[]; error?: string }> {
    const { status, stdout, stderr } = await kubectl("get", ...args, "--output", "json");
    return status === 0 ? (JSON.parse(stdout) as { items: T[] }) : { error: stderr.trim() || "kubectl timed out" };
}

const containersOf = ({ status }: V1Pod): V1ContainerStatus[] => [
    ...(status?.initContainerStatuses ?? []),
    ...(status?.containerStatuses ?? []),
];

/** A container's termination message is what its script reported, or else the end of its log. */
function failureOf(pod: V1Pod): string {
    const failed = containersOf(pod).find(({ state }) => state?.terminated?.exitCode);
    const { message, reason, exitCode } = failed?.state?.terminated ?? {};
    const exit = failed && `container ${failed.name} exited with code ${exitCode} (${reason})`;
    // The pod has a message of its own if it was evicted.
    const text = pod.status?.message || message?.trim() || exit || "the pod failed without a message";
    return text.split("\n").map(printable).join("\n");
}

/** Why the pod has not started. Only events show a refused pod or a volume that does not mount. */
async function obstacleOf(kubectl: Kubectl, job: string, pod?: V1Pod): Promise<string | undefined> {
    const waiting = pod && containersOf(pod).find(({ state }) => state?.waiting?.message)?.state?.waiting;
    const unscheduled = pod?.status?.conditions?.find(({ type, message }) => type === "PodScheduled" && message);
    const cause = waiting ?? unscheduled ?? (await latestWarning(kubectl, pod?.metadata?.name ?? job));
    return cause && printable(`${cause.reason}: ${cause.message}`);
}

async function latestWarning(kubectl: Kubectl, name: string): Promise<CoreV1Event | undefined> {
    const selector = `--field-selector=involvedObject.name=${name},type=Warning`;
    const { items = [] } = await list<CoreV1Event>(kubectl, "events", selector);
    const time = ({ lastTimestamp }: CoreV1Event) => new Date(lastTimestamp ?? 0).getTime();
    return items.sort((a, b) => time(a) - time(b)).at(-1);
}
