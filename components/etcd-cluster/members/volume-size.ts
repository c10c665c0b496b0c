/**
 * How large the members' volumes are to be. Kubernetes never changes the claim template of a StatefulSet, and the engine would delete the
 * StatefulSet with all pods to make another one. So the template keeps the size that it was made with, which the stack's state remembers, and what
 * is wanted beyond that is an annotation: by it scripts/lib/pvc.sh enlarges the claims.
 */
import * as pulumi from "@pulumi/pulumi";

import type { EtcdOptions } from "../config/options";

export interface VolumeSize {
    /** Of the claim template, for good. */
    first: pulumi.Output<string>;
    /** What is wanted instead; undefined where that is the same. */
    grown: pulumi.Output<string | undefined>;
}

/** `before`: what the stack noted last; undefined for a new one. */
export function volumeSize(
    name: string,
    { storageSize }: EtcdOptions,
    before: Promise<Record<string, unknown> | undefined>,
    parent: pulumi.Resource,
): VolumeSize {
    const remembered = before.then(
        (noted) =>
            new pulumi.Stash(`${name}-storage-size`, { input: noted?.storageSize ?? storageSize }, { parent }).output,
    );
    const first = pulumi.output(remembered) as pulumi.Output<string>;
    return { first, grown: first.apply((size) => (size === storageSize ? undefined : storageSize)) };
}
