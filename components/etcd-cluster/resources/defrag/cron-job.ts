/**
 * The CronJob that returns the databases' unused space to the volumes. scripts/defrag/defragment.sh decides the order
 * and when to skip a member. The CronJob has its own pod template and scripts, so changing it restarts no member.
 */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { namesOf } from "../../names";
import { withDefaultResources } from "../../settings/formats/resources";
import { resolved, type Options } from "../../settings/options";
import { parseQuantity } from "../../settings/values/quantity";
import { JOB_KEYS, jobPod, scriptContainer } from "../pods/job-pod";
import { maintenanceCronJob } from "../pods/jobs";
import { jobEnvironment, scriptEnvironment, WITH_KUBECTL } from "../pods/pod";
import { rootLoginMounts } from "../pods/volumes";

/** Longer than nine members take at worst, including the pauses between them. */
const DEADLINE_SECONDS = 3 * 3600;

export function defragmentationCronJob(options: Options, token: pulumi.Input<string>): k8s.batch.v1.CronJobArgs {
    const { defragmentation: name } = namesOf(options.name);
    const template = resolved(options, [...JOB_KEYS, "storageSize", "autoCompaction"], (plain) => {
        const container = scriptContainer(plain, "defrag/defragment.sh", {
            name: "defragment",
            image: plain.images.etcd,
            env: [
                ...scriptEnvironment(plain, token),
                ...jobEnvironment(),
                { name: "VOLUME_BYTES", value: String(parseQuantity(plain.storageSize)) },
                ...(plain.autoCompaction === "off" ? [{ name: "COMPACTION", value: "off" }] : []),
            ],
            resources: withDefaultResources(WITH_KUBECTL, plain.helperResources),
            volumeMounts: rootLoginMounts(plain),
        });
        return jobPod(plain, "defragmentation", { serviceAccountName: name, containers: [container] });
    });
    const schedule = { schedule: options.defragmentation, timeZone: "Etc/UTC" };
    return maintenanceCronJob(options, "defragmentation", schedule, {
        activeDeadlineSeconds: DEADLINE_SECONDS,
        template,
    });
}
