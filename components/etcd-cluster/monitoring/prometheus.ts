/**
 * What the Prometheus operator is given: whom to read, and the alerts. Its kinds are none of the Kubernetes SDK's, so their types are those
 * of their definitions.
 */
import type { IPodMonitor } from "@kubernetes-models/prometheus-operator/monitoring.coreos.com/v1/PodMonitor";
import type { IPrometheusRule } from "@kubernetes-models/prometheus-operator/monitoring.coreos.com/v1/PrometheusRule";
import type * as pulumi from "@pulumi/pulumi";

import { derive } from "../util/unresolved";
import { backupMetricsLabelsOf, labelsOf, namesOf } from "../names";
import type { EtcdOptions } from "../config/options";
import { alerts, type Alert } from "./alerts";
import { metadata } from "../shared/metadata";

/** An object of the operator's, whose content may be known only later. */
interface Monitored<T extends { apiVersion: string; kind: string; spec: unknown }> {
    apiVersion: T["apiVersion"];
    kind: T["kind"];
    metadata: object;
    spec: pulumi.Input<T["spec"]>;
}

/** The name of the port with metrics, in pods of ours that have one. */
const PORT = "metrics";

const chosen = (options: EtcdOptions, name: string) => {
    const { labels, ...rest } = metadata(options, name);
    return { ...rest, labels: { ...options.monitoring?.labels, ...labels } };
};

/** Reads all members, also those that are not Ready: a Service would leave out the very ones that matter. */
export function podMonitor(options: EtcdOptions): Monitored<IPodMonitor> {
    return {
        apiVersion: "monitoring.coreos.com/v1",
        kind: "PodMonitor",
        metadata: chosen(options, options.name),
        spec: {
            selector: { matchLabels: labelsOf(options.name) },
            // So the label `job` is the name of the cluster.
            jobLabel: "k8s-app",
            podMetricsEndpoints: [{ port: PORT }],
        },
    };
}

/** Reads what came of backups. */
export function backupPodMonitor(options: EtcdOptions): Monitored<IPodMonitor> {
    return {
        apiVersion: "monitoring.coreos.com/v1",
        kind: "PodMonitor",
        metadata: chosen(options, namesOf(options.name).backup),
        spec: {
            selector: { matchLabels: backupMetricsLabelsOf(options.name) },
            // Not that of the members, whom alerts count.
            jobLabel: "app",
            podMetricsEndpoints: [{ port: PORT, honorLabels: true }],
        },
    };
}

/** By what the members' metrics are told from all others. */
export const membersOf = (name: string, namespace: string) => `namespace="${namespace}", job="${name}"`;

/** `certificateEnds` is when the members' certificate does, where this program makes it, in the form of RFC 3339. */
export function prometheusRule(
    options: EtcdOptions,
    certificateEnds?: pulumi.Input<string>,
): Monitored<IPrometheusRule> {
    const { name, namespace, monitoring } = options;
    return {
        apiVersion: "monitoring.coreos.com/v1",
        kind: "PrometheusRule",
        metadata: chosen(options, name),
        spec: derive({ where: namespace, ends: certificateEnds }, ({ where, ends }) => {
            const seconds = ends === undefined ? undefined : Math.floor(Date.parse(ends) / 1000);
            const all = alerts(options, membersOf(name, where), where, seconds);
            const rules = all.map((alert) => ruleOf(alert, monitoring!.documents, { namespace: where, job: name }));
            return { groups: [{ name: `${where}/${name}`, rules }] };
        }),
    };
}

/** `labels` are those by which people are found: an expression may have lost them. */
const ruleOf = (alert: Alert, documents: string, labels: Record<string, string>) => ({
    alert: alert.name,
    expr: alert.expr,
    for: alert.for,
    labels: { severity: alert.severity, ...labels },
    annotations: {
        summary: `${alert.summary}: ${labels.namespace}/${labels.job}`,
        description: alert.description,
        runbook_url: `${documents}docs/${alert.runbook}`,
    },
});
