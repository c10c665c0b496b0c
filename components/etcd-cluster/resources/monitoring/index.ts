/** Registers the Grafana dashboard and the objects for the Prometheus operator. */
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";

import { hookName } from "../../util/hooks";
import { allOf, type After, type Context } from "../shared/context";
import type { Expiries } from "../tls/expiries";
import { dashboardConfigMap } from "./dashboard-config-map";
import { archiverPodMonitor, backupPodMonitor, podMonitor, prometheusRule } from "./prometheus";

/**
 * The objects form a chain after the rollout. Without the Prometheus operator, the user therefore gets a running etcd
 * and a single error.
 */
export function registerMonitoring(
    { name, options, parent }: Context,
    expiries: pulumi.Input<Expiries> | undefined,
    after: After<"rolledOut" | "delivered">,
): void {
    if (!options.layout.monitoring) {
        return;
    }
    const hooks = { onError: [explainMissingOperator(name)] };
    const objects: Record<string, k8s.apiextensions.CustomResourceArgs> = {
        members: podMonitor(options),
        alerts: prometheusRule(options, expiries),
        ...(options.layout.backup && { backups: backupPodMonitor(options) }),
        ...(options.layout.backup?.isContinuous && { archiver: archiverPodMonitor(options) }),
    };
    let previous: pulumi.Resource = new k8s.core.v1.ConfigMap(`${name}-dashboard`, dashboardConfigMap(options), {
        parent,
        dependsOn: allOf(after),
    });
    for (const [role, object] of Object.entries(objects)) {
        const opts = { parent, hooks, dependsOn: previous };
        previous = new k8s.apiextensions.CustomResource(`${name}-${role}`, object, opts);
    }
}

const UNKNOWN_KIND = /no matches for kind "(\w+)" in version "monitoring\.coreos\.com/;

/** The provider's error names the unknown kind, but not the operator that defines it. */
const explainMissingOperator = (name: string) =>
    new pulumi.ErrorHook(hookName(`${name}-monitoring`), ({ errors }) => {
        const [, kind] = UNKNOWN_KIND.exec(errors[0] ?? "") ?? [];
        if (kind) {
            void pulumi.log.error(
                `monitoring: this Kubernetes cluster has no ${kind}, because the Prometheus operator is not installed. etcd is running and is not affected. Install the operator, or only its CustomResourceDefinitions, and run pulumi up again. To turn monitoring off instead, run pulumi config rm monitoring. See docs/monitoring.md, 'No metrics arrive'.`,
            );
        }
        // Do not retry.
        return false;
    });
