/** The part of `pod.affinity` that the Jobs inherit. */
import type { V1Affinity, V1LabelSelector } from "@kubernetes/client-node";

import type { EtcdOptions } from "../config/options";
import { labelsOf } from "../names";
import { labelled } from "../shared/metadata";

/** Drops required anti-affinity to the members. It is meant to spread them, and leaves a Job no node if each has a member. */
export function besideMembers(options: EtcdOptions, affinity: V1Affinity): V1Affinity {
    const { requiredDuringSchedulingIgnoredDuringExecution: required, ...preferred } = affinity.podAntiAffinity ?? {};
    if (!Array.isArray(required)) {
        return affinity;
    }
    const labels = labelled(
        options,
        { ...options.podLabels, ...options.memberLabels, ...labelsOf(options.name) },
        "etcd",
    );
    const kept = required.filter(({ labelSelector }) => !labelSelector || !selects(labelSelector, labels));
    const terms = kept.length === 0 ? {} : { requiredDuringSchedulingIgnoredDuringExecution: kept };
    return { ...affinity, podAntiAffinity: { ...preferred, ...terms } };
}

function selects(
    { matchLabels = {}, matchExpressions = [] }: V1LabelSelector,
    labels: Record<string, string>,
): boolean {
    return (
        Object.entries(matchLabels).every(([key, value]) => labels[key] === value) &&
        matchExpressions.every(({ key, operator, values }) => {
            const matches = key in labels && (!operator.endsWith("In") || (values ?? []).includes(labels[key]!));
            return matches === ["In", "Exists"].includes(operator);
        })
    );
}
