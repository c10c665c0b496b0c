/**
 * The ConfigMap through which this command requests a recovery. Members only read it, and Pulumi does not know it.
 *
 * A request counts only while Pulumi's request ConfigMap keeps the resourceVersion in `valid-for`. Versions never return, so a
 * request that Pulumi has superseded stays dead. In the other direction, `supersedes` hides Pulumi's request for good.
 */
import { randomBytes } from "crypto";

import type { V1ConfigMap, V1OwnerReference, KubernetesObject } from "@kubernetes/client-node";

import { labelsOf, RECOVER_FROM } from "../../components/etcd-cluster/names";
import { objectOf, type View } from "../cluster/view";
import { Refusal } from "../support/errors";

export interface Request {
    /** "ORDINAL NONCE" or "ORDINAL NONCE FILE"; see scripts/lib/request.sh. */
    request: string;
    /** What the user asked for. The same command continues this request instead of making another. */
    purpose: string;
    /** The backup to restore, and the confirmation if that is a rollback. */
    backup?: string;
    confirmation?: string;
    /** Set if `backup` names a point of the continuous backups. */
    replays?: "yes";
}

const WITHDRAWN = "withdrawn";

const ownOf = (view: View) => objectOf(view, "ConfigMap", view.cluster.names.commandRequest);
const pulumisOf = (view: View) => objectOf(view, "ConfigMap", view.cluster.names.recoveryRequest);

export const newNonce = (): string => randomBytes(4).toString("hex");

export const ordinalOf = ({ request }: Request): number => Number(request.split(" ")[0]);

export const isCompleted = ({ state }: View, { request }: Request): boolean => state?.recovered === request;

/** This command's request, if the members see it. */
export function requestOf(view: View): Request | undefined {
    const data = ownOf(view)?.data;
    return data && data["valid-for"] === pulumisOf(view)?.metadata?.resourceVersion
        ? (data as unknown as Request)
        : undefined;
}

/** Whether every pod reads the request. One that does not could not veto it. */
export function takesRequests(view: View): boolean {
    const reads = (scripts = "") =>
        objectOf(view, "ConfigMap", scripts)?.data?.["lib.env.sh"]?.includes("COMMAND_NAME");
    const pods = [view.statefulSet?.spec?.template.spec, ...view.members.flatMap(({ pod }) => pod?.spec ?? [])];
    return pods.every((pod) => reads(pod?.volumes?.find(({ name }) => name === "scripts")?.configMap?.name));
}

export function refuseUnlessSupported(view: View, manual: string): void {
    if (!view.statefulSet || !view.state || !pulumisOf(view)) {
        throw new Refusal("the StatefulSet or one of its ConfigMaps does not exist. Run pulumi up --refresh first.");
    }
    if (!takesRequests(view)) {
        throw new Refusal(
            `this command needs an upgrade of the cluster's Pulumi program. Until then, use the config keys: see ${manual}.`,
        );
    }
}

/** Fails if someone else has made a request since the view was read. */
export async function makeRequest(view: View, request: Request): Promise<void> {
    const pulumis = pulumisOf(view)!;
    const supersedes = pulumis.metadata?.annotations?.[RECOVER_FROM] ?? "";
    await write(view, { ...request, supersedes, "valid-for": pulumis.metadata!.resourceVersion! });
}

export async function withdraw(view: View, { request }: Request): Promise<void> {
    const data = ownOf(view)?.data;
    if (data?.request === request) {
        await write(view, { ...data, "valid-for": WITHDRAWN });
    }
}

async function write(view: View, data: Record<string, string>): Promise<void> {
    const { cluster } = view;
    const metadata = {
        name: cluster.names.commandRequest,
        labels: {
            ...pulumisOf(view)?.metadata?.labels,
            ...labelsOf(cluster.name),
            "app.kubernetes.io/managed-by": "etcd-cluster",
        },
        resourceVersion: ownOf(view)?.metadata?.resourceVersion,
        ownerReferences: ownedBy(pulumisOf(view)!),
    };
    await cluster.write<V1ConfigMap>({ apiVersion: "v1", kind: "ConfigMap", metadata, data });
}

/** Makes Kubernetes delete an object together with `owner`. */
export const ownedBy = ({ apiVersion, kind, metadata }: KubernetesObject): V1OwnerReference[] => [
    { apiVersion: apiVersion!, kind: kind!, name: metadata!.name!, uid: metadata!.uid! },
];
