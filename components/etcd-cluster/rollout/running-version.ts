/**
 * What all members run, as the Job tells that brought them there. A program may also run without one, by `pulumi refresh --run-program` or
 * `pulumi up --target`, and what it wants is not what members run then.
 */
import type * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";

import type { EtcdOptions } from "../config/options";

const MADE_FOR = "etcd-cluster/made-for";

/** An annotation of the Job: what the next change is compared with. */
export const madeFor = ({ version, storageSize, tls, tlsCaGenerations }: EtcdOptions): Record<string, string> => ({
    [MADE_FOR]: [version, storageSize, ...(tls === "generated" ? tlsCaGenerations : [])].join(" "),
});

/** The version, or undefined where the last Job was made for something else, or has not ended well. */
export function rolledOut(job: k8s.batch.v1.Job, options: EtcdOptions): pulumi.Output<string> {
    const version = pulumi.all([job.id, job.metadata, job.status]).apply(([, { annotations = {} }, status]) => {
        const isDone = status === undefined || (status.succeeded ?? 0) > 0;
        return isDone && annotations[MADE_FOR] === madeFor(options)[MADE_FOR] ? options.version : undefined;
    });
    // A `pulumi up` that ends well always has one.
    return version as pulumi.Output<string>;
}
