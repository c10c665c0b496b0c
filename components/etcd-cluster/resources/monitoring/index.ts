/** Registers the Grafana dashboard and the objects for the Prometheus operator. */
import * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { namesOf } from "../../names";
import { MAX_SCRAPE_INTERVAL } from "../../settings/formats/alerts";
import { resolved, type Options } from "../../settings/options";
import { allOf, type After, type Context } from "../shared/context";
import { metadata, objectLabels } from "../shared/metadata";
import type { Expiries } from "../tls/expiries";
import { archiverPodMonitor, backupPodMonitor, memberMatchers, podMonitor, prometheusRule } from "./prometheus";

/**
 * The objects form a chain after the rollout. Without the Prometheus operator, an existing cluster therefore still gets its
 * update, and the user a single error.
 */
export function registerMonitoring(
    { name, options, parent }: Context,
    expiries: pulumi.Input<Expiries> | undefined,
    after: After<"rolledOut" | "delivered">,
): void {
    if (options.layout.monitoring === false) {
        return;
    }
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
        const opts = { parent, dependsOn: previous };
        previous = new k8s.apiextensions.CustomResource(`${name}-${role}`, object, opts);
    }
}

/** The Grafana SDK is slow to load, so it is loaded only when a dashboard is needed. */
// eslint-disable-next-line @typescript-eslint/no-require-imports
const builder = () => require("./dashboard") as typeof import("./dashboard");

/** The label that the sidecar in Grafana's Helm charts watches by default. */
const SIDECAR_LABEL = { grafana_dashboard: "1" };

/** The ConfigMap from which Grafana's sidecar loads the dashboard. */
function dashboardConfigMap(options: Options): k8s.core.v1.ConfigMapArgs {
    const { name, layout } = options;
    // The interval itself may be unknown in a preview, which would then replace the ConfigMap.
    const minStep = layout.monitoring !== false && layout.monitoring.hasInterval ? MAX_SCRAPE_INTERVAL : undefined;
    const labels = resolved(options, ["commonLabels"], (plain) => ({ ...objectLabels(plain), ...SIDECAR_LABEL }));
    return {
        metadata: { ...metadata(options, namesOf(name).dashboard), labels },
        data: resolved(options, ["namespace"], ({ namespace }) => ({
            // The sidecar puts the files of all namespaces into one directory. Neither name can contain "_", so this
            // file name is unique.
            [`etcd-${namespace}_${name}.json`]: JSON.stringify(
                builder().dashboard(
                    name,
                    namespace,
                    memberMatchers(name, namespace),
                    options.layout.backup?.isContinuous,
                    minStep,
                ),
            ),
        })),
    };
}
