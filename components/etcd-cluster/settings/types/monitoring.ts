import type * as pulumi from "@pulumi/pulumi";

/** Alerts and a dashboard. */
export interface EtcdMonitoring {
    /**
     * Whether to create the monitoring objects.
     * It cannot be an Output, because it decides whether those objects are created.
     */
    enabled: boolean;
    /**
     * Labels of the PodMonitor and the PrometheusRule. They must match the `podMonitorSelector` and `ruleSelector` of your
     * Prometheus: `{"release": "NAME"}` with the kube-prometheus-stack chart. Defaults to none.
     */
    labels?: pulumi.Input<Record<string, pulumi.Input<string>>>;
    /** How often Prometheus scrapes, from `5s` to `1m`. The alerts need a sample every minute. Defaults to the interval of your Prometheus. */
    interval?: pulumi.Input<string>;
    /** Labels of every alert, by which Alertmanager can route it, such as `{"team": "platform"}`. Defaults to none. */
    alertLabels?: pulumi.Input<Record<string, pulumi.Input<string>>>;
    /** Names of the alerts to leave out, such as `["EtcdSlowPeers"]`. A name covers both of its severities. Defaults to none. */
    disabledAlerts?: pulumi.Input<pulumi.Input<string>[]>;
    /** URL of a browsable copy of this repository, for the runbook links in alerts. By default the links are relative paths. */
    documents?: pulumi.Input<string>;
}
