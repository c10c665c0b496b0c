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
    /** URL of a browsable copy of this repository, for the runbook links in alerts. By default the links are relative paths. */
    documents?: pulumi.Input<string>;
}
