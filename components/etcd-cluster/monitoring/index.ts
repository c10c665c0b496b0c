/** What is registered with `monitoring`: the dashboard, and objects for the Prometheus operator. */
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";

import { hookName } from "../util/hook-name";
import { dashboardConfigMap } from "./dashboard-config-map";
import { backupPodMonitor, podMonitor, prometheusRule } from "./prometheus";
import type { EtcdOptions } from "../config/options";

/**
 * One after the other, behind `rollout`: a Kubernetes cluster without the operator gets an etcd that runs, and one error that says what is
 * missing. `certificateEnds` as for the rules.
 */
export function monitoring(
    name: string,
    options: EtcdOptions,
    certificateEnds: pulumi.Input<string> | undefined,
    rollout: pulumi.Resource,
    parent: pulumi.Resource,
): void {
    const hooks = { onError: [sayWhatIsMissing(name)] };
    const objects: Record<string, k8s.apiextensions.CustomResourceArgs> = {
        members: podMonitor(options),
        alerts: prometheusRule(options, certificateEnds),
        ...(options.backup && { backups: backupPodMonitor(options) }),
    };
    let before: pulumi.Resource = new k8s.core.v1.ConfigMap(`${name}-dashboard`, dashboardConfigMap(options), {
        parent,
        dependsOn: rollout,
    });
    for (const [role, object] of Object.entries(objects)) {
        const opts = { parent, hooks, dependsOn: before };
        before = new k8s.apiextensions.CustomResource(`${name}-${role}`, object, opts);
    }
}

const MISSING = /no matches for kind "(\w+)" in version "monitoring\.coreos\.com/;

/** The plugin says that the kind is unknown, which helps only those who know whose it is. */
const sayWhatIsMissing = (name: string) =>
    new pulumi.ErrorHook(hookName(`${name}-monitoring`), ({ errors }) => {
        const [, kind] = MISSING.exec(errors[0] ?? "") ?? [];
        if (kind) {
            void pulumi.log.error(
                `monitoring: this Kubernetes cluster has no ${kind}, because the Prometheus operator is not installed there. etcd itself runs. Install the operator, or only its definitions (CustomResourceDefinitions), and run pulumi up again; or take the setting back: pulumi config rm monitoring. See docs/monitoring.md.`,
            );
        }
        // It would not help to try again.
        return false;
    });
