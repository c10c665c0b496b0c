/**
 * Keeps a quorum during evictions. 51%, rounded up, is a majority of any supported cluster size, and Kubernetes
 * computes it from the current size. A fixed number would be out of step while the StatefulSet scales. A single member
 * has no quorum to protect, and must not block a node drain.
 */
import type * as k8s from "@pulumi/kubernetes";

import type { Options } from "../config/options";
import { labelsOf, namesOf } from "../names";
import { metadata } from "../shared/metadata";

export function disruptionBudget(options: Options): k8s.policy.v1.PodDisruptionBudgetArgs {
    const budget = options.replicas === 1 ? { maxUnavailable: 1 } : { minAvailable: "51%" };
    return {
        metadata: metadata(options, namesOf(options.name).disruptionBudget),
        spec: { ...budget, selector: { matchLabels: labelsOf(options.name) } },
    };
}
