/** Why a pod is stuck or has failed, as Kubernetes reports it. */
import type { CoreV1Event, V1Container, V1ContainerStatus, V1Job, V1Pod, V1PodSpec } from "@kubernetes/client-node";

import { hasNoPod, isFinalRefusal, remedyFor } from "../../components/etcd-cluster/for-cli";
import { printable } from "../terminal/output";
import type { Cluster } from "./cluster";

export const createdAt = ({ metadata }: Pick<V1Pod, "metadata">): number => +new Date(metadata?.creationTimestamp ?? 0);

export const allContainers = (pod?: V1PodSpec): V1Container[] =>
    (pod?.initContainers ?? []).concat(pod?.containers ?? []);

export const containerStatuses = ({ status }: V1Pod): V1ContainerStatus[] => [
    ...(status?.initContainerStatuses ?? []),
    ...(status?.containerStatuses ?? []),
];

export const isReady = ({ metadata, status }: V1Pod): boolean =>
    !metadata?.deletionTimestamp &&
    (status?.conditions ?? []).some((each) => each.type === "Ready" && each.status === "True");

const describe = (cause?: { reason?: string; message?: string }): string | undefined =>
    cause && printable(`${cause.reason}: ${cause.message}`);

/** Why the pod does not start. A container that only waits for an earlier one has no message. */
export const findObstacle = (pod: V1Pod): string | undefined =>
    describe(
        containerStatuses(pod).find(({ state }) => state?.waiting?.message)?.state?.waiting ??
            pod.status?.conditions?.find(({ type, message }) => type === "PodScheduled" && message),
    );

const KILLED = 137;

/** The pod's own message if it was evicted, or else that of a failed container, by preference the one named `reporter`. */
export function findPodFailure(pod: V1Pod, reporter?: string): string | undefined {
    const all = containerStatuses(pod).filter(({ state }) => state?.terminated?.exitCode);
    const failed = all.find(({ name }) => name === reporter) ?? all[0];
    const { message, reason, exitCode } = failed?.state?.terminated ?? {};
    const exit = failed && `container ${failed.name} exited with code ${exitCode} (${reason})`;
    // A container that was killed has left only the end of its log.
    const said = exitCode === KILLED ? undefined : message?.trim();
    return (pod.status?.message || said || exit)?.split("\n").map(printable).join("\n");
}

export const oldestFirst = (events: CoreV1Event[]): CoreV1Event[] =>
    events.toSorted((a, b) => +new Date(a.lastTimestamp ?? 0) - +new Date(b.lastTimestamp ?? 0));

export interface JobPods {
    /** Oldest first. Absent if they could not be read, because the API server may be briefly unavailable. */
    pods?: V1Pod[];
    obstacle?: string;
}

/**
 * Reads a Job's pods and obstacle once. Only events show a refused pod or a volume that does not mount. Throws if waiting cannot
 * help.
 */
export async function pollJob(cluster: Cluster, job: string): Promise<JobPods> {
    let pods: V1Pod[];
    try {
        pods = await cluster.list<V1Pod>("pods", `--selector=job-name=${job}`);
    } catch (error) {
        if (/\((Forbidden|Unauthorized)\)/.test((error as Error).message)) {
            throw error;
        }
        return { obstacle: (error as Error).message };
    }
    pods.sort((a, b) => createdAt(a) - createdAt(b));
    const pod = pods.at(-1);
    if (pod && (pod.status?.phase !== "Pending" || containerStatuses(pod).some(({ state }) => state?.running))) {
        return { pods, obstacle: findObstacle(pod) };
    }
    const selector = `--field-selector=involvedObject.name=${pod?.metadata?.name ?? job},type=Warning`;
    const warnings = () => cluster.list<CoreV1Event>("events", selector).catch(() => []);
    const obstacle = pod && findObstacle(pod);
    if (obstacle) {
        return { pods, obstacle };
    }
    const warning = oldestFirst(await warnings()).at(-1);
    if (warning?.reason === "FailedCreate") {
        await throwIfRefused(cluster, job, warning);
    }
    return { pods, obstacle: describe(warning) };
}

/** The event may be about an earlier Job of the same name, whose cause has been fixed. */
async function throwIfRefused(cluster: Cluster, name: string, event: CoreV1Event): Promise<void> {
    const refusal = printable(event.message ?? "").replace(/^Error creating: /, "");
    const job = isFinalRefusal(refusal) ? await cluster.get<V1Job>("job", name).catch(() => undefined) : undefined;
    if (job && job.metadata?.uid === event.involvedObject.uid && hasNoPod(job)) {
        const remedy = remedyFor(refusal) ?? "Change the policy, or the setting that it concerns.";
        throw new Error(
            `Kubernetes refuses the pod of Job ${name}: ${refusal}. ${remedy}\nThen run the command again. See docs/troubleshooting.md, 'Kubernetes refuses a pod'.`,
        );
    }
}
