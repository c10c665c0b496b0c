/**
 * The PodMonitors and the PrometheusRule. The Kubernetes SDK lacks these kinds, so their types come from their CRDs.
 */
import type { IPodMonitor } from "@kubernetes-models/prometheus-operator/monitoring.coreos.com/v1/PodMonitor";
import type { IPrometheusRule } from "@kubernetes-models/prometheus-operator/monitoring.coreos.com/v1/PrometheusRule";
import type * as pulumi from "@pulumi/pulumi";

import { archiverLabelsOf, backupMetricsLabelsOf, labelsOf, namesOf } from "../../names";
import { resolved, type Options, type OptionsIn } from "../../settings/options";
import { derive } from "../../util/unresolved";
import { metadata, objectLabels } from "../shared/metadata";
import type { Expiries } from "../tls/expiries";
import type { Alert } from "./alert";
import { alerts } from "./alerts";

/** A Prometheus operator object whose spec may be unresolved. */
interface OperatorObject<T extends { apiVersion: string; kind: string; spec: unknown }> {
    apiVersion: T["apiVersion"];
    kind: T["kind"];
    metadata: object;
    spec: pulumi.Input<T["spec"]>;
}

/** The name of the metrics port in member and backup-metrics pods. */
const PORT = "metrics";

const monitoringMetadata = (options: Options, name: string) => ({
    ...metadata(options, name),
    labels: resolved(options, ["monitoring", "commonLabels"], (plain) => ({
        ...plain.monitoring?.labels,
        ...objectLabels(plain),
    })),
});

const monitorOf = (
    options: Options,
    name: string,
    spec: Omit<IPodMonitor["spec"], "podMetricsEndpoints">,
    endpoint: { honorLabels?: true } = {},
): OperatorObject<IPodMonitor> => ({
    apiVersion: "monitoring.coreos.com/v1",
    kind: "PodMonitor",
    metadata: monitoringMetadata(options, name),
    spec: resolved(options, ["monitoring"], ({ monitoring }) => ({
        ...spec,
        podMetricsEndpoints: [
            { port: PORT, ...endpoint, ...(monitoring?.interval && { interval: monitoring.interval }) },
        ],
    })),
});

/** Scrapes every member. A Service would omit the unready ones, which matter most. */
export const podMonitor = (options: Options): OperatorObject<IPodMonitor> =>
    monitorOf(options, options.name, {
        selector: { matchLabels: labelsOf(options.name) },
        // Sets the `job` label to the cluster's name.
        jobLabel: "k8s-app",
    });

export const backupPodMonitor = (options: Options): OperatorObject<IPodMonitor> =>
    helperMonitor(options, namesOf(options.name).backup, backupMetricsLabelsOf(options.name));

export const archiverPodMonitor = (options: Options): OperatorObject<IPodMonitor> =>
    helperMonitor(options, namesOf(options.name).archiver, archiverLabelsOf(options.name));

const helperMonitor = (options: Options, name: string, matchLabels: Record<string, string>) =>
    // The `job` label must differ from the members', because the alerts count members by it.
    monitorOf(options, name, { selector: { matchLabels }, jobLabel: "app" }, { honorLabels: true });

export const memberMatchers = (name: string, namespace: string) => `namespace="${namespace}", job="${name}"`;

/** `expiries` is set with `tls: generated`. */
export function prometheusRule(options: Options, expiries?: pulumi.Input<Expiries>): OperatorObject<IPrometheusRule> {
    return {
        apiVersion: "monitoring.coreos.com/v1",
        kind: "PrometheusRule",
        metadata: monitoringMetadata(options, options.name),
        spec: derive(expiries, (known) =>
            resolved(options, RULE_KEYS, (plain) => ruleGroups(plain, known)),
        ) as pulumi.Input<IPrometheusRule["spec"]>,
    };
}

const RULE_KEYS = ["namespace", "monitoring", "resources", "tlsLifetime"] as const;

function ruleGroups(options: OptionsIn<typeof RULE_KEYS>, expiries?: Expiries): IPrometheusRule["spec"] {
    const { name, namespace, monitoring } = options;
    const all = alerts(options, memberMatchers(name, namespace), namespace, expiries);
    const { documents, alertLabels, disabledAlerts } = monitoring!;
    const rules = all
        .filter((alert) => !disabledAlerts.includes(alert.name))
        .map((alert) => ruleOf(alert, documents, { ...alertLabels, namespace, job: name }));
    return { groups: [{ name: `${namespace}/${name}`, rules }] };
}

/** `labels` are for alert routing. They are set explicitly, because an aggregation can drop them. */
const ruleOf = (alert: Alert, documents: string, labels: Record<string, string>) => ({
    alert: alert.name,
    expr: alert.expr,
    for: alert.for,
    labels: { severity: alert.severity, ...labels },
    annotations: {
        summary: `${alert.summary}: ${labels.namespace}/${labels.job}`,
        description: alert.command
            ? `${alert.description} Run: etcd-cluster ${alert.command} -n ${labels.namespace} --name ${labels.job}`
            : alert.description,
        runbook_url: `${documents}docs/${alert.runbook}`,
    },
});
