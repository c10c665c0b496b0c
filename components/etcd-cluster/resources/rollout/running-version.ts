/**
 * Derives the running etcd version from the rollout Job. The configured version is not enough, because `pulumi refresh
 * --run-program` and `pulumi up --target` run the program without a rollout.
 */
import type * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";

import { input, type Options } from "../../settings/options";
import { isUnknownInUpdate } from "../../util/awaiting";
import { derive } from "../../util/unresolved";
import type { Context } from "../shared/context";

const TARGET = "etcd-cluster/made-for";

/** Records on the Job which settings it rolls out. The guards compare the next change with them. */
export function targetAnnotation(options: Options): Record<typeof TARGET, pulumi.Input<string>> {
    const { images, tls, tlsCaGenerations, tlsMigration } = options;
    const settings = [
        images.version,
        input(options, "storageSize"),
        ...(tls === "generated" ? tlsCaGenerations : []),
        ...(tlsMigration ? [tlsMigration.stage] : []),
    ];
    return { [TARGET]: derive(settings, (plain) => plain.join(" ")) };
}

/** Undefined if the last Job rolled out other settings or did not succeed. */
export function runningVersion({ name, options, parent }: Context, job: k8s.batch.v1.Job): pulumi.Output<string> {
    const target = targetAnnotation(options)[TARGET];
    // A policy may delete the finished Job, and a refresh then drops it from the state.
    const record = new pulumi.Stash(`${name}-rolled-out`, { input: target }, { parent, dependsOn: [job] });
    const ofJob = pulumi
        .all([job.id, job.metadata, job.status])
        .apply(([, { annotations = {} }, status]) =>
            status === undefined || (status.succeeded ?? 0) > 0 ? annotations[TARGET] : undefined,
        );
    const rolledOut = pulumi
        .output(isUnknownInUpdate(job.id))
        .apply((isGone) => (isGone ? (record.input as pulumi.Output<string | undefined>) : ofJob));
    const version = pulumi
        .all([rolledOut, target, options.images.version])
        .apply(([actual, desired, running]) => (actual === desired ? running : undefined));
    // The version is always set after a successful `pulumi up`.
    return version as pulumi.Output<string>;
}
