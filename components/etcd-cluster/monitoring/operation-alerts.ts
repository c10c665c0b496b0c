/** Alerts on what must happen in time: rollouts, renewals of certificates, and backups. */
import type { Options } from "../config/options";
import { namesOf } from "../names";
import { certificateObjects } from "../tls/cert-manager";
import { PER_CLUSTER, type Alert } from "./alert";

const DAY = 24 * 60 * 60;

/** A failed rollout Job is visible only with kube-state-metrics. Mixed etcd versions are visible without it. */
export function rolloutAlerts({ name }: Options, members: string, namespace: string): Alert[] {
    const failed = `kube_job_failed{namespace="${namespace}", job_name="${namesOf(name).rollout}", condition="true"} == 1`;
    const versions = `count ${PER_CLUSTER} (count by (namespace, job, server_version) (etcd_server_version{${members}})) > 1`;
    return [
        {
            name: "EtcdRolloutHeld",
            severity: "warning",
            expr: `max by (namespace) (${failed}) or on (namespace) (${versions})`,
            for: "1h",
            summary: "An etcd rollout is incomplete",
            description: "The rollout Job failed, or the members run different etcd versions.",
            command: "doctor",
            runbook: "operations.md#rolling-changes",
        },
    ];
}

/**
 * etcd has no metric for certificate expiry. The date comes from cert-manager, or this program writes it into the rule.
 */
export function certificateAlerts(options: Options, namespace: string, generatedExpiry?: number): Alert[] {
    const names = certificateObjects(options).join("|");
    const earliest = (time: "expiration" | "renewal") => {
        const series = (label: string) =>
            `certmanager_certificate_${time}_timestamp_seconds{name=~"${names}", ${label}="${namespace}"}`;
        return `min(${series("namespace")} or ${series("exported_namespace")})`;
    };
    const expiry =
        options.tls === "cert-manager"
            ? earliest("expiration")
            : generatedExpiry
              ? `vector(${generatedExpiry})`
              : undefined;
    // A certificate can last a month or less, so the alert waits until its renewal is overdue.
    const unlessRenewalPending =
        options.tls === "cert-manager" ? ` unless on () ${earliest("renewal")} > time() - 3600` : "";
    const expiresWithin = (severity: Alert["severity"], days: number): Alert => ({
        name: "EtcdCertificateEnds",
        severity,
        expr: `${expiry} - time() < ${days * DAY}${unlessRenewalPending}`,
        for: "0m",
        summary: `The etcd certificate expires within ${days} days`,
        description:
            "The certificate expires in {{ $value | humanizeDuration }}. After that, members and clients reject new connections.",
        command: "doctor",
        runbook: "tls-and-secrets.md#expired-certificates",
    });
    return expiry ? [expiresWithin("warning", 30), expiresWithin("critical", 7)] : [];
}

/** Alerts on the latest backup results. These metrics carry their own namespace and cluster labels. */
export function backupAlerts(cluster: string, namespace: string): Alert[] {
    const matchers = `{namespace="${namespace}", cluster="${cluster}"}`;
    const success = `etcd_backup_last_success_timestamp_seconds${matchers}`;
    // A new cluster has no backup yet, so its age is counted from the exporter's start.
    const newest = `max(${success} > 0 or process_start_time_seconds${matchers})`;
    return [
        {
            name: "EtcdBackupStale",
            severity: "warning",
            // One missed backup is tolerated.
            expr: `time() - ${newest} > 2 * max(etcd_backup_schedule_seconds${matchers}) + 3600`,
            for: "0m",
            summary: "etcd has no recent backup",
            description: "No backup has been taken and verified for {{ $value | humanizeDuration }}.",
            command: "backup now",
            runbook: "backups.md#when-a-backup-fails",
        },
        {
            name: "EtcdBackupFailed",
            severity: "warning",
            expr: `max(etcd_backup_last_failure_timestamp_seconds${matchers}) > max(${success})`,
            // The time limit of a backup, including its retries.
            for: "1h",
            summary: "The last etcd backup failed",
            description: "Earlier backups are kept.",
            command: "doctor",
            runbook: "backups.md#when-a-backup-fails",
        },
        {
            name: "EtcdBackupNotWatched",
            severity: "warning",
            expr: `absent(etcd_backup_schedule_seconds${matchers})`,
            for: "1h",
            summary: "etcd backup metrics are missing",
            description: "Prometheus has no backup metrics, so a failed backup would go unnoticed.",
            runbook: "monitoring.md#no-metrics-arrive",
        },
    ];
}
