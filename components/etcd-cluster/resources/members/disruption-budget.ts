/**
 * Keeps a quorum during evictions. 51%, rounded up, is a majority of any supported cluster size, and Kubernetes
 * computes it from the current size. A fixed number would be out of step while the StatefulSet scales. A single member
 * has no quorum to protect, and must not block a node drain.
 */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { labelsOf, namesOf } from "../../names";
import type { Options } from "../../settings/options";
import { derive } from "../../util/unresolved";
import { metadata } from "../shared/metadata";

/** The budget's limit is unknown as long as `awaited` is. */
export function disruptionBudget(
    options: Options,
    awaited?: pulumi.Output<string>,
): k8s.policy.v1.PodDisruptionBudgetArgs {
    const limit =
        options.replicas === 1
            ? { maxUnavailable: derive(awaited, () => 1) }
            : { minAvailable: derive(awaited, () => "51%") };
    return {
        metadata: metadata(options, namesOf(options.name).disruptionBudget),
        spec: { ...limit, selector: { matchLabels: labelsOf(options.name) } },
    };
}
