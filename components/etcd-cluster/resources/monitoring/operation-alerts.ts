/** Alerts on what must happen in time: rollouts, renewals of certificates, and backups. */
import { clientCertificateName, CURRENT_CA, namesOf, PREVIOUS_CA } from "../../names";
import type { Options } from "../../settings/options";
import { certManagerLifetimeMs, renewalGraceMs } from "../../settings/options/cert-manager-lifetime";
import { certificateSources } from "../../settings/options/tls-sources";
import { millisecondsIn } from "../../settings/values/durations";
import { certificateObjects } from "../tls/cert-manager";
import type { Expiries } from "../tls/expiries";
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
 * etcd has no metric for certificate expiry. The dates come from cert-manager, or this program writes them into the rule. The label
 * `certificate` names the one that expires first.
 */
export function certificateAlerts(
    options: Options<"tlsLifetime">,
    namespace: string,
    generated: Expiries = {},
): Alert[] {
    const dates = Object.entries(generated).map(([certificate, end]) =>
        fixedDate(certificate, end, options.tlsLifetime),
    );
    const sources = [...fromCertManager(options, namespace), ...dates];
    const expiresWithin = (severity: Alert["severity"], days: number): Alert => ({
        name: "EtcdCertificateEnds",
        severity,
        expr: `bottomk(1, ${sources.join(" or ")}) - time() < ${days * DAY}`,
        for: "0m",
        summary: `An etcd certificate expires within ${days} days`,
        description:
            "In {{ $value | humanizeDuration }}, {{ $labels.certificate }} expires. After that, new connections that need it fail.",
        command: "doctor",
        runbook: "tls-and-secrets.md#expired-certificates",
    });
    return sources.length > 0 ? [expiresWithin("warning", 30), expiresWithin("critical", 7)] : [];
}

/** A certificate counts only in the second half of its life, because `pulumi up` would not renew it sooner. */
function fixedDate(certificate: string, end: string, lifetime?: string): string {
    let date = `vector(${Math.floor(Date.parse(end) / 1000)})`;
    if (certificate === PREVIOUS_CA) {
        date += " > time()";
    } else if (certificate !== CURRENT_CA && lifetime !== undefined) {
        date += ` < time() + ${Math.floor(millisecondsIn(lifetime) / 3_600_000) * 1800}`;
    }
    return `label_replace(${date}, "certificate", "${certificate}", "", "")`;
}

/** A certificate from cert-manager may last a month or less, so the alert counts it only if its renewal is overdue. */
function fromCertManager(options: Options<"tlsLifetime">, namespace: string): string[] {
    const { name, layout } = options;
    const sources = certificateSources(options, "cert-manager");
    if (sources.length === 0) {
        return [];
    }
    const own = [
        ...sources.flatMap(certificateObjects),
        ...layout.clients.map((client) => clientCertificateName(name, client.name)),
    ];
    const elsewhere = layout.clients.filter((client) => typeof client.namespace === "string");
    const matchers = [
        [own.join("|"), namespace],
        ...elsewhere.map((client) => [clientCertificateName(name, client.name), client.namespace as string]),
    ].flatMap(([names, where]) =>
        ["namespace", "exported_namespace"].map((label) => `name=~"${names!}", ${label}="${where!}"`),
    );
    const times = (time: "expiration" | "renewal") =>
        `min by (name) (${matchers.map((each) => `certmanager_certificate_${time}_timestamp_seconds{${each}}`).join(" or ")})`;
    const grace = Math.floor(renewalGraceMs(certManagerLifetimeMs(sources[0]!)) / 1000);
    const overdue = `${times("expiration")} unless ${times("renewal")} > time() - ${grace}`;
    return [`label_replace(${overdue}, "certificate", "Certificate $1", "name", "(.*)")`];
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
