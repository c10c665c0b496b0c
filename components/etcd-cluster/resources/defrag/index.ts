/**
 * Registers the CronJob that returns the databases' unused space to the volumes. scripts/defrag/defragment.sh decides the order
 * and when to skip a member. The CronJob has its own pod template, so changing it restarts no member.
 */
import * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { DEFRAGMENTATION_CONSTANTS } from "../../contract/shared-constants";
import { namesOf } from "../../names";
import { largestQuota } from "../../settings/formats/database-quota";
import { withDefaultResources } from "../../settings/formats/resources";
import { resolved, type Options } from "../../settings/options";
import { parseQuantity } from "../../settings/values/quantity";
import { JOB_KEYS, jobPod, scriptContainer } from "../pods/job-pod";
import { maintenanceCronJob } from "../pods/jobs";
import { jobEnvironment, scriptEnvironment, WITH_KUBECTL } from "../pods/pod";
import { variables } from "../pods/variables";
import { rootLoginMounts } from "../pods/volumes";
import { allOf, type After, type Context } from "../shared/context";
import { registerAccess } from "../shared/rbac";
import { defragmentationAccess } from "./rbac";

/** The CronJob changes only after the rollout, so that it never gets an etcd image that does not work. */
export function registerDefragmentation(
    context: Context,
    initialClusterToken: pulumi.Output<string>,
    after: After<"rolledOut">,
): void {
    const { name, options, parent } = context;
    if (options.defragmentation === "off") {
        return;
    }
    const access = registerAccess(`${name}-defrag`, defragmentationAccess(options), parent);
    const manifest = defragmentationCronJob(options, initialClusterToken);
    new k8s.batch.v1.CronJob(`${name}-defrag`, manifest, { parent, dependsOn: [...allOf(after), ...access] });
}

/** Longer than nine members take at worst, including the pauses between them. */
const DEADLINE_SECONDS = 3 * 3600;

function defragmentationCronJob(options: Options, token: pulumi.Input<string>): k8s.batch.v1.CronJobArgs {
    const { defragmentation: name } = namesOf(options.name);
    const template = resolved(options, [...JOB_KEYS, "storageSize", "autoCompaction"], (plain) => {
        const container = scriptContainer(plain, "defrag/defragment.sh", {
            name: "defragment",
            image: plain.images.etcd,
            env: [
                ...scriptEnvironment(plain, token),
                ...jobEnvironment(),
                ...variables(DEFRAGMENTATION_CONSTANTS),
                { name: "SPACE_BYTES", value: String(2 * largestQuota(parseQuantity(plain.storageSize)!)) },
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
