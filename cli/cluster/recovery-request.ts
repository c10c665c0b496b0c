/** Reads and writes the ConfigMap through which this command requests a recovery. */
import { randomBytes } from "crypto";

import type { V1ConfigMap, V1Job, V1OwnerReference, KubernetesObject } from "@kubernetes/client-node";

import { labelsOf, RECOVER_FROM, type CommandRequest } from "../../components/etcd-cluster/for-cli";
import { printable } from "../terminal/output";
import { inheritedAnnotations } from "./annotations";
import { clusterTime, findObject, jobEndCondition, type Objects, type View } from "./view";

export type Request = Omit<CommandRequest, "valid-for" | "supersedes">;

const WITHDRAWN = "withdrawn";
/** Enough for the veto period of a recovery. */
const EXPIRY_SECONDS = 600;
/** The annotation that ties the restore Job to its request. */
export const REQUEST = "etcd-cluster/request";

const commandRequestMap = (view: View) => findObject(view, "ConfigMap", view.cluster.names.commandRequest);
const storedRequest = (view: View) => commandRequestMap(view)?.data as CommandRequest | undefined;
const pulumiRequestMap = (view: View) => findObject(view, "ConfigMap", view.cluster.names.recoveryRequest);

export const newNonce = (): string => randomBytes(4).toString("hex");

export const requestedOrdinal = ({ request }: Pick<Request, "request">): number => Number(request.split(" ")[0]);

export const requestedNonce = ({ request }: Pick<Request, "request">): string => request.split(" ")[1]!;

export const isCompleted = ({ state }: View, { request }: Request): boolean => state?.recovered === request;

/** This command's request, if the members see it. */
export function findRequest(view: View): Request | undefined {
    const data = storedRequest(view);
    return data && data["valid-for"] === pulumiRequestMap(view)?.metadata?.resourceVersion ? data : undefined;
}

export const hasBegun = ({ state }: View, { request }: Request): boolean => state?.["recovery-begun"] === request;

export const isRefused = ({ state }: View, { request }: Request): boolean => state?.["recovery-refused"] === request;

export const VETOED = "a quorum exists, and has vetoed the request";

/** What keeps the member from carrying out the request, as that member has reported it. */
export function findObstacleOf({ state }: View, { request }: Request): string | undefined {
    const hold = state?.["recovery-hold"] ?? "";
    return hold.startsWith(`${request}: `) ? printable(hold.slice(request.length + 2)) : undefined;
}

export const hasExpired = (view: View, { expires }: Request, graceSeconds = 0): boolean =>
    (clusterTime(view) ?? 0) > Number(expires ?? Infinity) + graceSeconds;

export function findRestoreJob(view: Objects, { request }: Pick<Request, "request">): V1Job | undefined {
    const job = findObject(view, "Job", view.cluster.names.restoreNow);
    return job?.metadata?.annotations?.[REQUEST] === request ? job : undefined;
}

/** This command's request, if it may still replace the data. A restore does nothing without its Job. */
export function findPendingRequest(view: View): Request | undefined {
    const request = findRequest(view);
    if (!request || isCompleted(view, request)) {
        return undefined;
    }
    const job = findRestoreJob(view, request);
    const hasRunningJob = job?.spec?.suspend === false && !jobEndCondition(job);
    // The members veto a rollback, and its Job overrides them.
    const isAlive = request.backup ? hasRunningJob : !hasExpired(view, request) && !isRefused(view, request);
    return hasBegun(view, request) || isAlive ? request : undefined;
}

/** The request's purpose with the name of its source, because "latest" and "2 hours ago" soon mean another source. */
export const exactPurpose = ({ purpose, backup, file }: Request): string =>
    backup === undefined || file !== undefined ? purpose : `restore backup:${backup}`;

export const describeRequest = (request: Request): string =>
    printable(
        request.backup
            ? `a restore of ${request.file ?? request.backup}`
            : `a recovery from the data of member ${requestedOrdinal(request)}`,
    );

/** Writes the request. Fails if another was written since the view was read. The view must have the report of a pod. */
export async function createRequest(view: View, request: Request): Promise<void> {
    const pulumis = pulumiRequestMap(view)!;
    const supersedes = pulumis.metadata?.annotations?.[RECOVER_FROM] ?? "";
    const expires = String(clusterTime(view)! + EXPIRY_SECONDS);
    await write(view, { ...request, expires, supersedes, "valid-for": pulumis.metadata!.resourceVersion! });
}

export async function withdraw(view: View, { request }: Request): Promise<void> {
    const data = storedRequest(view);
    if (data?.request === request) {
        // A conflict means that another command has withdrawn or replaced the request.
        await write(view, { ...data, "valid-for": WITHDRAWN }).catch((error: Error) => {
            if (!error.message.includes("(Conflict)")) {
                throw error;
            }
        });
    }
}

async function write(view: View, data: CommandRequest): Promise<void> {
    const { cluster } = view;
    const metadata = {
        name: cluster.names.commandRequest,
        labels: {
            ...pulumiRequestMap(view)?.metadata?.labels,
            ...labelsOf(cluster.name),
            "app.kubernetes.io/managed-by": "etcd-cluster",
        },
        annotations: inheritedAnnotations(pulumiRequestMap(view)?.metadata),
        resourceVersion: commandRequestMap(view)?.metadata?.resourceVersion,
        ownerReferences: ownedBy(pulumiRequestMap(view)!),
    };
    await cluster.write<V1ConfigMap>({ apiVersion: "v1", kind: "ConfigMap", metadata, data: { ...data } });
}

/** Makes Kubernetes delete an object together with `owner`. */
export const ownedBy = ({ apiVersion, kind, metadata }: KubernetesObject): V1OwnerReference[] => [
    { apiVersion: apiVersion!, kind: kind!, name: metadata!.name!, uid: metadata!.uid! },
];
