/**
 * The provider creates an object under one field manager and updates it under another. It moves the fields to the second one
 * at the first update, but not in that update's preview, whose dry run therefore keeps every field that the change removes. With
 * a removed limit beside a higher request, for example, the API server rejects it. Moving the fields right after the creation
 * makes every preview exact.
 */
import type { KubernetesObject } from "@kubernetes/client-node";

import type { ApiServer } from "../api/api-server";

const CREATOR = "pulumi-kubernetes";

/** The kinds that are updated in place, and in which one field can rule out another. */
export const HAS_EXCLUSIVE_FIELDS = /^kubernetes:.*:(StatefulSet|Deployment|CronJob|Service|PodDisruptionBudget)$/;

/** The provider's outputs for an object. */
export type Created = KubernetesObject & { __fieldManager?: string };

export async function moveFields(
    { objects }: ApiServer,
    { apiVersion, kind, metadata, __fieldManager }: Created,
): Promise<void> {
    const { name, namespace, uid, managedFields: before = [] } = metadata!;
    if (
        __fieldManager === undefined ||
        __fieldManager === CREATOR ||
        !before.some(({ manager }) => manager === CREATOR)
    ) {
        return;
    }
    // The client library cannot serialize a time that is a string, and the API server needs none.
    const managedFields = before.map((entry) => ({
        ...entry,
        time: undefined,
        ...(entry.manager === CREATOR && { manager: __fieldManager, operation: "Apply" }),
    }));
    await objects.patch({ apiVersion, kind, metadata: { name, namespace, uid, managedFields } });
}
