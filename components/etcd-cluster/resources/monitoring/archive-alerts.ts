/** Alerts on continuous backups. Two archivers run during a rollout, so each alert uses the better of their values. */
import type { Alert } from "./alert";

export function archiveAlerts(cluster: string, namespace: string): Alert[] {
    const metric = (name: string) => `etcd_archive_${name}{namespace="${namespace}", cluster="${cluster}"}`;
    const shared = {
        severity: "warning",
        command: "doctor",
        runbook: "continuous-backups.md#when-the-archive-has-a-problem",
    } as const;
    return [
        {
            name: "EtcdArchiveBehind",
            expr: `min(${metric("lag_seconds")}) > 60 or absent(${metric("lag_seconds")})`,
            for: "5m",
            summary: "etcd's recent writes are not archived",
            description: "The archiver is behind or not running. Losing all volumes would lose those writes.",
            ...shared,
        },
        {
            name: "EtcdArchiveUnverified",
            // A new archiver has not verified anything yet. If it keeps restarting, the alert stays.
            expr: `time() - max(${metric("verified_timestamp_seconds")}) > 2 * max(${metric("verify_interval_seconds")})`,
            for: "30m",
            summary: "etcd's archive is not verified",
            description: "No recent replay has matched the members, or the archive has no base.",
            ...shared,
        },
        {
            name: "EtcdArchiveGap",
            expr: `time() - max(${metric("last_gap_timestamp_seconds")} > 0) < 3600`,
            for: "0m",
            summary: "etcd's archive has a gap",
            description:
                "The archiver could not continue, or the store has lost files. Points in the gap cannot be restored.",
            ...shared,
        },
    ];
}
