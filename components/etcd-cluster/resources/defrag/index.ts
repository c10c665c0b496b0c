/** Registers scheduled defragmentation. */
import * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { allOf, type After, type Context } from "../shared/context";
import { registerAccess } from "../shared/rbac";
import { registerScripts } from "../shared/scripts";
import { defragmentationCronJob } from "./cron-job";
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
    const scripts = registerScripts(context, "defrag");
    const access = registerAccess(`${name}-defrag`, defragmentationAccess(options), parent);
    const manifest = defragmentationCronJob(options, initialClusterToken);
    new k8s.batch.v1.CronJob(`${name}-defrag`, manifest, { parent, dependsOn: [...allOf(after), scripts, ...access] });
}
