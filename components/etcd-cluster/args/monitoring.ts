// Alerts and dashboard.

/** Alerts and a dashboard; `enabled` is needed. */
export interface EtcdMonitoring {
    /** Whether the objects are made. */
    enabled: boolean;
    /**
     * Labels of the PodMonitor and the PrometheusRule, by which a Prometheus chooses them: what its `podMonitorSelector` and `ruleSelector`
     * say, `{"release": "NAME"}` with the chart kube-prometheus-stack. By default none.
     */
    labels?: Record<string, string>;
    /** URL of the copy of this checkout that your people read. Alerts link what to do below it. By default they name the file alone. */
    documents?: string;
}

export interface MonitoringArgs {
    /**
     * What the Prometheus operator and Grafana take up by themselves: a PodMonitor, alerts, and a dashboard. Prometheus reads the members
     * from `monitoringNamespace`, which is needed with it. The Kubernetes cluster must know the operator's kinds; where it does not, `pulumi
     * up` ends with an error that says so, and etcd runs all the same.
     * Changing it is made in place and restarts nobody.
     * @default none
     */
    monitoring?: EtcdMonitoring;
}
