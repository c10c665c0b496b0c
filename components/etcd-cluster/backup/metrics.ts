/**
 * Exports the latest backup results to Prometheus. It needs its own pod, because backup pods are short-lived and
 * enabling backups must not restart a member. The pod has no API token; it mounts the results as a volume.
 */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { backupMetricsLabelsOf, METRICS_PORT, namesOf } from "../names";
import type { EtcdOptions } from "../config/options";
import { withDefaultResources } from "../pods/resources";
import type { Backup } from "./fields";
import { longestInterval } from "../config/cron";
import { labelled, metadata, NOT_AWAITED } from "../shared/metadata";
import { namespacePeers, ingressRule } from "../shared/network-policy";
import { RESTRICTED, initContainers, podSecurity, scriptCommand, scriptEnvironment, SMALL } from "../pods/pod";
import type { Scripts } from "../shared/scripts";
import { withPodSettings } from "../pods/templates";
import { podVolumes, scriptMounts } from "../pods/volumes";
import { hasIdentity } from "./store";

const RESULTS: k8s.types.input.core.v1.VolumeMount = { name: "results", mountPath: "/results", readOnly: true };

export function backupMetrics(
    options: EtcdOptions,
    backup: Backup,
    scripts: Scripts,
    initialClusterToken: pulumi.Input<string>,
): k8s.apps.v1.DeploymentArgs {
    const names = namesOf(options.name);
    const labels = backupMetricsLabelsOf(options.name);
    const [toolbox] = initContainers(options);
    return {
        metadata: {
            ...metadata(options, names.backupMetrics),
            labels: labelled(options, labels, "backup-metrics"),
            // Nothing depends on this pod, so `pulumi up` does not wait for it.
            annotations: NOT_AWAITED,
        },
        spec: {
            replicas: 1,
            selector: { matchLabels: labels },
            template: withPodSettings(options, "job", "backup-metrics", {
                metadata: { labels },
                spec: {
                    // The backup account may have a cloud identity, which a long-running pod should not hold.
                    serviceAccountName: hasIdentity(backup) ? names.serviceAccount : names.backup,
                    automountServiceAccountToken: false,
                    enableServiceLinks: false,
                    // As PID 1, busybox httpd ignores SIGTERM. It has no work to finish.
                    terminationGracePeriodSeconds: 1,
                    securityContext: podSecurity(options),
                    initContainers: [toolbox!],
                    containers: [
                        {
                            name: "serve",
                            image: options.toolboxImage,
                            imagePullPolicy: options.imagePullPolicy,
                            command: scriptCommand("backup/serve.sh"),
                            env: [
                                ...scriptEnvironment(options, initialClusterToken),
                                { name: "SCHEDULE_SECONDS", value: String(longestInterval(backup.schedule)) },
                            ],
                            ports: [{ name: "metrics", containerPort: METRICS_PORT }],
                            readinessProbe: { tcpSocket: { port: METRICS_PORT } },
                            resources: withDefaultResources(SMALL, options.helperResources),
                            securityContext: RESTRICTED,
                            volumeMounts: [...scriptMounts, RESULTS],
                        },
                    ],
                    volumes: [
                        ...podVolumes(options, scripts, scriptMounts),
                        { name: RESULTS.name, configMap: { name: names.backup } },
                    ],
                },
            }),
        },
    };
}

/** Admits only the monitoring namespace to the metrics pod. */
export function backupMetricsPolicy(
    options: EtcdOptions,
    monitoringNamespace: pulumi.Input<string>,
): k8s.networking.v1.NetworkPolicyArgs {
    return {
        metadata: metadata(options, namesOf(options.name).backupMetrics),
        spec: {
            podSelector: { matchLabels: backupMetricsLabelsOf(options.name) },
            policyTypes: ["Ingress"],
            ingress: [ingressRule(namespacePeers([monitoringNamespace]), METRICS_PORT)],
        },
    };
}
