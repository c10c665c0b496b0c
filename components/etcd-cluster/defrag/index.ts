/** Registers what looks after the databases of the members; what it does is in scripts/defrag/defragment.sh. */
import * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { account } from "../shared/service-account";
import { defragmentationAccess } from "../shared/rbac";
import { defragmentation } from "./cron-job";
import { registerScripts, scriptsFor } from "../shared/scripts";
import type { EtcdOptions } from "../config/options";

/** `children`: the options of its objects, with what its pods mount in `dependsOn`. */
export function upkeep(
    name: string,
    options: EtcdOptions,
    initialClusterToken: pulumi.Output<string>,
    children: pulumi.CustomResourceOptions,
): void {
    if (options.defragmentation === "off") {
        return;
    }
    const scripts = registerScripts(name, options, "defrag", children.parent);
    const access = account(`${name}-defrag`, defragmentationAccess(options), { parent: children.parent });
    const dependsOn = [children.dependsOn ?? [], scripts, access].flat() as pulumi.Resource[];
    const job = defragmentation(options, scriptsFor("defrag"), initialClusterToken);
    new k8s.batch.v1.CronJob(`${name}-defrag`, job, { ...children, dependsOn });
}
