/**
 * The size of the members' volumes. A StatefulSet's PVC template is immutable, and replacing the StatefulSet would
 * delete all pods at once. The template therefore keeps its original size, which a Stash remembers. A larger size goes
 * into an annotation, and scripts/lib/pvc.sh resizes the PVCs to match it.
 */
import * as pulumi from "@pulumi/pulumi";

import { format1PvcTemplateSize, type RecordedInputs } from "../compat/format-1";
import type { Context } from "../shared/context";

export interface VolumeSize {
    /** The size in the PVC template. It never changes. */
    template: pulumi.Output<string>;
    /** The desired size, or undefined if it equals the template's. */
    resizedTo: pulumi.Output<string | undefined>;
}

export function registerVolumeSize(
    { name, options: { storageSize }, parent }: Context,
    previousInputs: Promise<RecordedInputs | undefined>,
): VolumeSize {
    const remembered = previousInputs.then((previous) => {
        const input = format1PvcTemplateSize(previous) ?? storageSize;
        return new pulumi.Stash(`${name}-storage-size`, { input }, { parent }).output;
    });
    const template = pulumi.output(remembered) as pulumi.Output<string>;
    return {
        template,
        resizedTo: pulumi
            .all([template, storageSize])
            .apply(([size, desired]) => (size === desired ? undefined : desired)),
    };
}
