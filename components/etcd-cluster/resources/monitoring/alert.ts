import type { AlertName } from "../../settings/formats/alerts";

export interface Alert {
    /** Alerts that share a name differ in severity, so Alertmanager's usual inhibit rule mutes the warning. */
    name: AlertName;
    severity: "warning" | "critical";
    /** PromQL. `description` can show its labels and value. */
    expr: string;
    /** How long the condition must hold before the alert fires. */
    for: string;
    summary: string;
    description: string;
    /** The `etcd-cluster` command to run first. The description ends with it. */
    command?: "doctor" | "reclaim" | "backup now";
    /** A page in docs/, with the anchor of a heading. */
    runbook: string;
}

/** Aggregates over the members, so that one alert fires for the cluster. */
export const PER_CLUSTER = "by (namespace, job)";
