/**
 * Exports the latest backup results to Prometheus. It needs its own pod, because backup pods are short-lived and
 * enabling backups must not restart a member. The pod has no API token; it mounts the results as a volume.
 */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { backupMetricsLabelsOf, METRICS_PORT, namesOf } from "../../names";
import { hasIdentity } from "../../settings/formats/backup";
import type { Options } from "../../settings/options";
import { longestInterval } from "../../settings/values/cron";
import { JOB_KEYS, scriptContainer } from "../pods/job-pod";
import { initContainers, podSecurity, scriptEnvironment } from "../pods/pod";
import { jobTemplate } from "../pods/templates";
import { podVolumes, scriptMounts } from "../pods/volumes";
import { annotationsOf, FORCED, metadata, NOT_AWAITED } from "../shared/metadata";
import { jobScripts } from "../shared/scripts";
import { withBackup, type StoreOptions } from "./store-pod";

const RESULTS: k8s.types.input.core.v1.VolumeMount = { name: "results", mountPath: "/results", readOnly: true };

export function backupMetrics(options: Options, token: pulumi.Input<string>): k8s.apps.v1.DeploymentArgs {
    const labels = backupMetricsLabelsOf(options.name);
    return {
        // Nothing depends on this pod, so `pulumi up` does not wait for it.
        metadata: {
            ...metadata(options, namesOf(options.name).backupMetrics, labels, "backup-metrics"),
            annotations: annotationsOf(options, { ...NOT_AWAITED, ...FORCED }),
        },
        spec: {
            replicas: 1,
            selector: { matchLabels: labels },
            template: withBackup(options, JOB_KEYS, (plain) => metricsPod(plain, token)),
        },
    };
}

function metricsPod(options: StoreOptions, token: pulumi.Input<string>): k8s.types.input.core.v1.PodTemplateSpec {
    const names = namesOf(options.name);
    const [toolbox] = initContainers(options);
    const container = scriptContainer(options, "backup/serve.sh", {
        name: "serve",
        env: [
            ...scriptEnvironment(options, token),
            { name: "SCHEDULE_SECONDS", value: String(longestInterval(options.backup.schedule)) },
        ],
        ports: [{ name: "metrics", containerPort: METRICS_PORT }],
        readinessProbe: { tcpSocket: { port: METRICS_PORT } },
        volumeMounts: [...scriptMounts, RESULTS],
        terminationMessagePolicy: undefined,
    });
    return jobTemplate(options, "backup-metrics", {
        metadata: { labels: backupMetricsLabelsOf(options.name) },
        spec: {
            // The backup account may have a cloud identity, which a long-running pod should not hold.
            serviceAccountName: hasIdentity(options.backup) ? names.serviceAccount : names.backup,
            automountServiceAccountToken: false,
            enableServiceLinks: false,
            // As PID 1, busybox httpd ignores SIGTERM. It has no work to finish.
            terminationGracePeriodSeconds: 1,
            securityContext: podSecurity(options),
            initContainers: [toolbox!],
            containers: [container],
            volumes: [
                ...podVolumes(options, jobScripts(), scriptMounts),
                { name: RESULTS.name, configMap: { name: names.backup } },
            ],
        },
    });
}
