/**
 * The CronJob that gives back to the volumes what the members' databases do not use any more; scripts/defrag/defragment.sh tells in which order, and
 * when not. Like that of backups it has a template and scripts of its own, so that no change of it restarts a member.
 */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { defragmentationLabelsOf, namesOf } from "../names";
import type { EtcdOptions } from "../config/options";
import { completed } from "../config/resources";
import { parseQuantity } from "../config/validation/quantity";
import { jobPod, scriptContainer } from "../shared/job-pod";
import { labelled, metadata } from "../shared/metadata";
import { jobEnvironment, scriptEnvironment } from "../shared/pod";
import type { Scripts } from "../shared/scripts";
import { podVolumes, rolloutMounts } from "../shared/volumes";

/** A run whose time has passed by more is left out: the next one does the same. */
const LATE_SECONDS = 600;
/** Above what nine members take at their slowest, each with its pause. */
const DEADLINE_SECONDS = 3 * 3600;
const RESOURCES = { requests: { cpu: "10m", memory: "64Mi" }, limits: { memory: "256Mi" } };

export function defragmentation(
    options: EtcdOptions,
    scripts: Scripts,
    initialClusterToken: pulumi.Input<string>,
): k8s.batch.v1.CronJobArgs {
    const { defragmentation: name } = namesOf(options.name);
    const labels = defragmentationLabelsOf(options.name);
    const labelsOfJobs = labelled(options, labels, "defragmentation");
    return {
        metadata: { ...metadata(options, name), labels: labelsOfJobs },
        spec: {
            schedule: options.defragmentation,
            // A Job does not end while its pod is on a node that died, and would keep back all others.
            concurrencyPolicy: "Replace",
            startingDeadlineSeconds: LATE_SECONDS,
            successfulJobsHistoryLimit: 1,
            failedJobsHistoryLimit: 1,
            jobTemplate: {
                metadata: { labels: labelsOfJobs },
                spec: {
                    // The next run is another try.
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
                                resources: completed(RESOURCES, options.helperResources),
                                volumeMounts: rolloutMounts(options),
                            }),
                        ],
                        volumes: podVolumes(options, scripts, rolloutMounts(options)),
                    }),
                },
            },
        },
    };
}
