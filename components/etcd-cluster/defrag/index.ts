/** Registers scheduled defragmentation. */
import * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { namesOf } from "../names";
import type { Context } from "../shared/context";
import { registerAccess } from "../shared/rbac";
import { registerScripts, scriptsFor } from "../shared/scripts";
import { workload } from "../shared/workload";
import { defragmentationCronJob } from "./cron-job";
import { defragmentationAccess } from "./rbac";

/** The CronJob changes only after `rollout`, so that it never gets an etcd image that does not work. */
export function registerDefragmentation(
    context: Context,
    initialClusterToken: pulumi.Output<string>,
    rollout: pulumi.Resource,
): void {
    const { name, options, parent } = context;
    if (options.defragmentation === "off") {
        return;
    }
    const scripts = registerScripts(context, "defrag");
    const access = registerAccess(`${name}-defrag`, defragmentationAccess(options), parent);
    const cronJob = workload(options, namesOf(options.name).defragmentation, (plain) =>
        defragmentationCronJob(plain, scriptsFor("defrag"), initialClusterToken),
    );
    new k8s.batch.v1.CronJob(`${name}-defrag`, cronJob, { parent, dependsOn: [rollout, scripts, ...access] });
}
