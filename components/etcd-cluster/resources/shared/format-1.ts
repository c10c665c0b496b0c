/**
 * Everything that exists only to upgrade a format 1 stack. Format 1 differs from format 2 in two ways:
 *
 * - Pulumi wrote data into the cluster-state ConfigMap.
 * - The size of the PVC template was not kept in the stack's state, so volumes could not be resized.
 *
 * A format 2 stack is recognized by two inputs that it records on the component.
 */
import type * as pulumi from "@pulumi/pulumi";

import type { Recorded } from "./context";

export const CLUSTER_STATE_LAYOUT = "without data of Pulumi";
export const SIZE_LAYOUT = "of the claim template is remembered";

/** Never change these keys or values: every existing stack would be taken for format 1. */
export const FORMAT_2_INPUTS = { marker: CLUSTER_STATE_LAYOUT, claims: SIZE_LAYOUT };

/**
 * Options for the cluster-state ConfigMap during the first `pulumi up` of a format 1 stack; empty for any other stack.
 *
 * Pulumi's record of the ConfigMap may include keys that the pods wrote. Ignoring "data" would make the engine restore its own old data,
 * and the provider would then see a difference. The empty path means the whole object to the provider and nothing to the engine, which
 * warns about it once. If this `pulumi up` is interrupted before it reaches the ConfigMap, the next one fails until the stack is refreshed.
 */
export function format1ClusterStateOptions(previous: Recorded | undefined): pulumi.CustomResourceOptions {
    return previous !== undefined && previous.marker !== CLUSTER_STATE_LAYOUT
        ? { ignoreChanges: ["", "metadata"] }
        : {};
}

/**
 * The size of an existing PVC template. A format 1 stack has no Stash that remembers the size, so the Stash starts from
 * the previous `storageSize`. A Stash that already exists keeps its first value. Undefined for a new stack.
 */
export const format1PvcTemplateSize = (previous: Recorded | undefined): string | undefined =>
    previous?.storageSize as string | undefined;

/**
 * Why a format 1 stack cannot resize its volumes yet; undefined for format 2. `layout` is the recorded `claims` input. If that update were
 * killed before it creates the Stash, the next one would take the new size for the template's, and expand no volume.
 */
export function format1ResizeRefusal(layout: unknown, from: unknown, to: unknown): string | undefined {
    const [current, desired] = [from, to].map((size) => JSON.stringify(size));
    return layout === SIZE_LAYOUT
        ? undefined
        : `  storageSize cannot be changed from ${current} to ${desired} yet: this stack was last updated by a version of this program that cannot resize volumes. Run pulumi up with ${current} first.`;
}
