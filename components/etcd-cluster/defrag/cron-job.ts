/**
 * The CronJob that returns the databases' unused space to the volumes. scripts/defrag/defragment.sh decides the order
 * and when to skip a member. The CronJob has its own pod template and scripts, so changing it restarts no member.
 */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { defragmentationLabelsOf, namesOf } from "../names";
import type { EtcdOptions } from "../config/options";
import { withDefaultResources } from "../pods/resources";
import { parseQuantity } from "../config/quantity";
import { jobPod, scriptContainer } from "../pods/job-pod";
import { labelled, metadata } from "../shared/metadata";
import { jobEnvironment, scriptEnvironment, WITH_KUBECTL } from "../pods/pod";
import type { Scripts } from "../shared/scripts";
import { podVolumes, rootLoginMounts } from "../pods/volumes";

/** A run that is later than this is skipped. The next run does the same work. */
const STARTING_DEADLINE_SECONDS = 600;
/** Longer than nine members take at worst, including the pauses between them. */
const DEADLINE_SECONDS = 3 * 3600;

export function defragmentationCronJob(
    options: EtcdOptions,
    scripts: Scripts,
    initialClusterToken: pulumi.Input<string>,
): k8s.batch.v1.CronJobArgs {
    const { defragmentation: name } = namesOf(options.name);
    const labels = defragmentationLabelsOf(options.name);
    const jobLabels = labelled(options, labels, "defragmentation");
    return {
        metadata: { ...metadata(options, name), labels: jobLabels },
        spec: {
            schedule: options.defragmentation,
            timeZone: "Etc/UTC",
            // A Job whose node has died never finishes. With Forbid it would block all later runs.
            concurrencyPolicy: "Replace",
            startingDeadlineSeconds: STARTING_DEADLINE_SECONDS,
            successfulJobsHistoryLimit: 1,
            failedJobsHistoryLimit: 1,
            jobTemplate: {
                metadata: { labels: jobLabels },
                spec: {
                    // The next scheduled run is the retry.
                    backoffLimit: 0,
                    activeDeadlineSeconds: DEADLINE_SECONDS,
                    template: jobPod(options, "defragmentation", labels, {
                        serviceAccountName: name,
                        containers: [
                            scriptContainer(options, "defrag/defragment.sh", {
                                name: "defragment",
                                image: options.image,
                                env: [
                                    ...scriptEnvironment(options, initialClusterToken),
                                    ...jobEnvironment(),
                                    { name: "VOLUME_BYTES", value: String(parseQuantity(options.storageSize)) },
                                    ...(options.autoCompaction === "off" ? [{ name: "COMPACTION", value: "off" }] : []),
                                ],
                                resources: withDefaultResources(WITH_KUBECTL, options.helperResources),
                                volumeMounts: rootLoginMounts(options),
                            }),
                        ],
                        volumes: podVolumes(options, scripts, rootLoginMounts(options)),
                    }),
                },
            },
        },
    };
}
