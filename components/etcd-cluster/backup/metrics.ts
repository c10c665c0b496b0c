/**
 * What serves the last results of backups to Prometheus: a pod of its own, for no member is to restart for a backup, and the pods that make
 * them are gone. It has no right and no token; the results come to it as a volume.
 */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { backupMetricsLabelsOf, METRICS_PORT, namesOf } from "../names";
import type { EtcdOptions } from "../config/options";
import { completed } from "../config/resources";
import type { Backup } from "../config/settings/backup-options";
import { longestPause } from "../config/validation/cron";
import { labelled, metadata } from "../shared/metadata";
import { CONFINED, initContainers, podSecurity, run, scriptEnvironment, SMALL } from "../shared/pod";
import type { Scripts } from "../shared/scripts";
import { shaped } from "../shared/pod-settings";
import { podVolumes, scriptMounts } from "../shared/volumes";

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
            // Nothing depends on it, and no change of a cluster is to wait for a pod that only shows numbers.
            annotations: { "pulumi.com/waitFor": "jsonpath={.metadata.uid}" },
        },
        spec: {
            replicas: 1,
            selector: { matchLabels: labels },
            template: shaped(options, "job", "backup-metrics", {
                metadata: { labels },
                spec: {
                    serviceAccountName: names.backup,
                    automountServiceAccountToken: false,
                    enableServiceLinks: false,
                    // busybox's web server does not hear TERM as process 1, and has nothing to finish.
                    terminationGracePeriodSeconds: 1,
                    securityContext: podSecurity(options),
                    initContainers: [toolbox!],
                    containers: [
                        {
                            name: "serve",
                            image: options.toolboxImage,
                            imagePullPolicy: options.imagePullPolicy,
                            command: run("backup/serve.sh"),
                            env: [
                                ...scriptEnvironment(options, initialClusterToken),
                                { name: "SCHEDULE_SECONDS", value: String(longestPause(backup.schedule)) },
                            ],
                            ports: [{ name: "metrics", containerPort: METRICS_PORT }],
                            readinessProbe: { tcpSocket: { port: METRICS_PORT } },
                            resources: completed(SMALL, options.helperResources),
                            securityContext: CONFINED,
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
