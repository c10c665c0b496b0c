/**
 * Keeps a quorum during evictions. 51%, rounded up, is a majority of any supported cluster size, and Kubernetes
 * computes it from the current size. A fixed number would be out of step while the StatefulSet scales. A single member
 * has no quorum to protect, and must not block a node drain.
 */
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";

import type { Options } from "../config/options";
import { labelsOf, namesOf } from "../names";
import type { Context } from "../shared/context";
import { FORCED, metadata } from "../shared/metadata";
import { derive } from "../util/unresolved";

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
        metadata: { ...metadata(options, namesOf(options.name).disruptionBudget), annotations: FORCED },
        spec: { ...limit, selector: { matchLabels: labelsOf(options.name) } },
    };
}

/**
 * The dry run of an object's first update keeps the field that the update removes, and a budget cannot have both limits. The ID
 * of a replaced Stash is unknown in a preview, so the provider skips that dry run. Replacing the budget itself would leave the
 * members unprotected for a moment.
 */
export function registerDisruptionBudget({ name, options, parent }: Context): pulumi.Resource {
    const opts = { parent, replaceOnChanges: ["input"] };
    const { id } = new pulumi.Stash(`${name}-single-member`, { input: options.replicas === 1 }, opts);
    return new k8s.policy.v1.PodDisruptionBudget(name, disruptionBudget(options, id), { parent });
}
