// Alerts and dashboard.

/** Alerts and a dashboard. */
export interface EtcdMonitoring {
    /** Whether to create the monitoring objects. */
    enabled: boolean;
    /**
     * Labels of the PodMonitor and the PrometheusRule. They must match the `podMonitorSelector` and `ruleSelector` of your
     * Prometheus: `{"release": "NAME"}` with the kube-prometheus-stack chart. Defaults to none.
     */
    labels?: Record<string, string>;
    /** URL of a browsable copy of this repository, for the runbook links in alerts. By default the links are relative paths. */
    documents?: string;
}

export interface MonitoringArgs {
    /**
     * A PodMonitor, alerts and a dashboard, which the Prometheus operator and Grafana discover automatically. Requires
     * `monitoringNamespace`. If the operator's CRDs are missing, `pulumi up` fails with an error that says so, but etcd still
     * runs.
     * Changing it restarts no members.
     * @default none
     */
    monitoring?: EtcdMonitoring;
}
