/**
 * Derives the running etcd version from the rollout Job. The configured version is not enough, because `pulumi refresh
 * --run-program` and `pulumi up --target` run the program without a rollout.
 */
import type * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";

import type { EtcdOptions } from "../config/options";
import { resolved } from "../config/outputs";

const TARGET = "etcd-cluster/made-for";

/** Records on the Job which settings it rolls out. The guards compare the next change with them. */
export const targetAnnotation = ({
    version,
    storageSize,
    tls,
    tlsCaGenerations,
    tlsMigration,
}: EtcdOptions): Record<string, string> => ({
    [TARGET]: [
        version,
        storageSize,
        ...(tls === "generated" ? tlsCaGenerations : []),
        ...(tlsMigration ? [tlsMigration.stage] : []),
    ].join(" "),
});

/** Undefined if the last Job rolled out other settings or did not succeed. */
export function runningVersion(job: k8s.batch.v1.Job, options: EtcdOptions): pulumi.Output<string> {
    const target = resolved(options, (plain) => targetAnnotation(plain)[TARGET]);
    const inputs = pulumi.all([job.id, job.metadata, job.status, target, options.version]);
    const version = inputs.apply(([, { annotations = {} }, status, desired, running]) => {
        const isDone = status === undefined || (status.succeeded ?? 0) > 0;
        return isDone && annotations[TARGET] === desired ? running : undefined;
    });
    // The version is always set after a successful `pulumi up`.
    return version as pulumi.Output<string>;
}
