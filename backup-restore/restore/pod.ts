/** Waits until the member's pod and volume can take the data. The rollout, which would restart and expand them, runs only after the restore. */
import { isDeepStrictEqual } from "util";

import { getObjects, kubectl, patch, type KubernetesObject } from "../kubernetes";
import { parseQuantity } from "../quantity";
import { Failure, MINUTE, SECOND, Timer, variable } from "../support";
import { waitFor } from "./progress";
import { allOrdinals, clusterOptions, podName, type Request } from "./request";
import type { Situation } from "./situation";

/** How long an outdated pod may take to start by itself. */
const START_GRACE = 30 * SECOND;
/** Some drivers expand only unused volumes, and the data may fit anyway. */
const EXPANSION_LIMIT = 3 * MINUTE;

interface StatefulSet extends KubernetesObject {
    spec: { replicas: number };
    status: { observedGeneration?: number; updateRevision?: string };
}

interface Pod extends KubernetesObject {
    status: {
        containerStatuses?: { name: string; state: { running?: object } }[];
        conditions?: { status: string; message?: string }[];
    };
}

interface Claim extends KubernetesObject {
    spec: { resources: { requests: { storage: string } } };
    status: { capacity?: { storage: string } };
}

interface Revision extends KubernetesObject {
    data: { spec: { template: { metadata: KubernetesObject["metadata"]; spec: object } } };
}

interface Workload {
    statefulSet: StatefulSet;
    /** The member's PVC. */
    claim?: Claim;
    /** By desired ordinal. */
    pods: (Pod | undefined)[];
}

export async function fetchWorkload({ pod }: Request): Promise<Workload> {
    const name = variable("SET_NAME");
    const [statefulSet, claim, ...pods] = await getObjects<[StatefulSet, Claim, ...Pod[]]>([
        `statefulset/${name}`,
        `persistentvolumeclaim/datadir-${pod}`,
        ...allOrdinals().map((ordinal) => `pod/${podName(ordinal)}`),
    ]);
    if (!statefulSet || statefulSet.status.observedGeneration !== statefulSet.metadata.generation) {
        throw new Error(`the StatefulSet controller has not seen the newest revision of ${name} yet`);
    }
    return { statefulSet, claim, pods: pods.slice(0, statefulSet.spec.replicas) };
}

/** Whether the pod's template differs from the newest in more than what `kubectl rollout restart` and Reloader add. */
export async function checkOutdated({ statefulSet }: Workload, pod?: Pod): Promise<boolean> {
    const names = [pod?.metadata.labels?.["controller-revision-hash"], statefulSet.status.updateRevision];
    if (!pod || names[0] === names[1]) {
        return false;
    }
    const [own, newest] = await getObjects<Revision[]>(names.map((name) => `controllerrevision/${name}`));
    return !own || !newest || !isDeepStrictEqual(withoutRestarts(own), withoutRestarts(newest));
}

function withoutRestarts({ data }: Revision): unknown {
    const { metadata, spec } = data.spec.template;
    const annotations = Object.entries(metadata.annotations ?? {}).filter(
        ([name]) => !variable("IGNORED_ANNOTATIONS").includes(`"${name}"`),
    );
    const isKept = ({ name }: { name: string }): boolean => !name.startsWith(variable("RESTART_VARIABLE_PREFIX"));
    const dropVariables = (key: string, value: { name: string }[]) => (key === "env" ? value.filter(isKept) : value);
    return [metadata.labels, annotations, JSON.stringify(spec, dropVariables)];
}

/** Replaces an outdated pod, because its etcd may be too old for the data. A serving cluster is left alone. */
export function awaitMemberPod(request: Request, { servingUrl }: Situation): Promise<Workload> {
    const grace = new Timer(START_GRACE);
    return waitFor(`${request.pod} to run`, async () => {
        const workload = await fetchWorkload(request);
        const pod = workload.pods[request.ordinal];
        const isRunning = pod?.status.containerStatuses?.some(({ name, state }) => name === "etcd" && state.running);
        if ((isRunning ? !servingUrl : grace.isDue) && (await checkOutdated(workload, pod))) {
            await deletePod(pod!, workload.claim);
            throw new Error(`restarting ${request.pod} with the new settings`);
        }
        if (!isRunning) {
            throw new Error(`pod ${request.pod} is not running (${await fetchObstacle(request, workload)})`);
        }
        return workload;
    });
}

async function deletePod({ metadata }: Pod, claim?: Claim): Promise<void> {
    if (metadata.deletionTimestamp) {
        return;
    }
    if (claim?.metadata.deletionTimestamp) {
        throw new Failure(
            "pod",
            `refused to restart ${metadata.name}: its PVC is being deleted, so its data would go with the pod, and no quorum serves without it. Do not stop that pod. Next: etcd-cluster doctor ${clusterOptions()}`,
        );
    }
    await kubectl(["delete", "pod", metadata.name, "--wait=false"]);
}

/** The newest warning about the pod or its PVC. Without a pod, one about the StatefulSet says why Kubernetes refuses it. */
async function fetchObstacle({ ordinal }: Request, { statefulSet, claim, pods }: Workload): Promise<string> {
    const pod = pods[ordinal];
    const uids = [pod ?? statefulSet, claim].map((object) => object?.metadata.uid);
    const { items } = JSON.parse(await kubectl(["get", "events", "--field-selector=type=Warning", "-o", "json"])) as {
        items: { involvedObject: { uid: string }; lastTimestamp?: string; message: string }[];
    };
    const warnings = items
        .filter(({ involvedObject }) => uids.includes(involvedObject.uid))
        .sort((a, b) => Date.parse(a.lastTimestamp ?? "1970") - Date.parse(b.lastTimestamp ?? "1970"));
    const condition = pod?.status.conditions?.find(({ status, message }) => status === "False" && message);
    return (warnings.at(-1)?.message ?? condition?.message ?? "it is being created").slice(0, 700);
}

/** The size that the member's volume is still to get, if any. A new PVC has the size of the claim template. */
export function findPendingSize({ statefulSet, claim }: Workload): string | undefined {
    const size = statefulSet.metadata.annotations?.["etcd-cluster/storage-size"];
    const capacity = claim?.status.capacity?.storage;
    return size && capacity && parseQuantity(capacity)! < parseQuantity(size)! ? size : undefined;
}

export async function awaitExpansion(request: Request): Promise<void> {
    const expand = async (): Promise<void> => {
        const workload = await fetchWorkload(request);
        const size = findPendingSize(workload);
        if (size === undefined) {
            return;
        }
        const { metadata, spec } = workload.claim!;
        if (parseQuantity(spec.resources.requests.storage)! < parseQuantity(size)!) {
            await patch("persistentvolumeclaim", metadata.name, {
                spec: { resources: { requests: { storage: size } } },
            });
        }
        throw new Error(`the volume of ${metadata.name} is being expanded to ${size}`);
    };
    // The check of the free space decides whether the data fits all the same.
    await waitFor("the expansion", expand, EXPANSION_LIMIT).catch(() => {});
}
