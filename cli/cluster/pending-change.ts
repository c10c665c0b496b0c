/** A change to the StatefulSet's pod template that some members do not have. */
import type { V1ControllerRevision, V1Pod, V1PodTemplateSpec, V1StatefulSet } from "@kubernetes/client-node";

import { differingFields } from "../../components/etcd-cluster/for-cli";
import type { Cluster } from "./cluster";

export interface PendingChange {
    members: string[];
    /** The names of the variables, annotations and fields that differ. Their values may be secret. */
    fields: string[];
}

/** Compares revisions, because admission webhooks change the pods themselves. A revision that cannot be read shows no change. */
export async function readPendingChange(
    cluster: Cluster,
    members: { name: string; pod?: V1Pod }[],
    statefulSet?: V1StatefulSet,
): Promise<PendingChange | undefined> {
    const newest = statefulSet?.status?.updateRevision;
    const staying = members.filter(({ pod }) => pod && !pod.metadata?.deletionTimestamp);
    const revisions = staying.map(({ pod }) => pod!.metadata?.labels?.["controller-revision-hash"] ?? newest);
    if (newest === undefined || revisions.every((revision) => revision === newest)) {
        return undefined;
    }
    const readTemplate = async (name: string): Promise<V1PodTemplateSpec | undefined> => {
        const revision = await cluster.get<V1ControllerRevision>("controllerrevision", name).catch(() => undefined);
        return (revision?.data as { spec?: { template?: V1PodTemplateSpec } } | undefined)?.spec?.template;
    };
    const names = [...new Set([newest, ...(revisions as string[])])];
    const templates = await Promise.all(names.map(readTemplate));
    const differences = revisions.map((name) => differingFields(templates[names.indexOf(name!)], templates[0]));
    const outdated = staying.filter((_, index) => differences[index]!.length > 0).map(({ name }) => name);
    return outdated.length > 0 ? { members: outdated, fields: [...new Set(differences.flat())] } : undefined;
}
