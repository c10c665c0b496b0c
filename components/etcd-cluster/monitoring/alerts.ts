/**
 * The alerts. They follow etcd's own mixin, without its noisy alerts on failed requests (a closed watch counts as one),
 * database growth and fragmentation. A new alert also needs a row in docs/monitoring.md and tests/unit/stored-names.json.
 *
 * No alert uses `etcd_debugging_server_alarms`: it counts every rejected write, disarming an alarm decrements it only
 * once, and a restart resets it. A full database is detected by rejected writes, and corruption by the readiness check.
 */
import { certificateObjects } from "../tls/cert-manager";
import type { EtcdOptions } from "../config/options";
import { PVC_TEMPLATE, namesOf } from "../names";
import { longestInterval } from "../config/cron";
import { parseQuantity } from "../config/quantity";

export interface Alert {
    /** Alerts that share a name differ in severity, so Alertmanager's usual inhibit rule mutes the warning. */
    name: string;
    severity: "warning" | "critical";
    /** PromQL. `description` can show its labels and value. */
    expr: string;
    /** How long the condition must hold before the alert fires. */
    for: string;
    summary: string;
    description: string;
    /** A page in docs/, with the anchor of a heading. */
    runbook: string;
}

const DAY = 24 * 60 * 60;

/** Aggregates over the members, so that one alert fires for the cluster. */
const PER_CLUSTER = "by (namespace, job)";

/** The 99th percentile of a histogram, per member. */
const p99 = (histogram: string, members: string) =>
    `histogram_quantile(0.99, sum by (namespace, job, pod, le) (rate(${histogram}_bucket{${members}}[5m])))`;

/** `members` holds the label matchers for the members' metrics. `certificateExpiry` is a Unix time. */
export function alerts(options: EtcdOptions, members: string, namespace: string, certificateExpiry?: number): Alert[] {
    return [
        ...availability(options.name, members, namespace),
        memberReplaced(options.name, members, namespace),
        ...latency(members),
        ...database(members),
        ...capacity(options, members, namespace),
        ...(options.defragmentation === "off" ? [] : [defragmentationOverdue(members, options.defragmentation)]),
        ...rollouts(options, members, namespace),
        ...certificates(options, namespace, certificateExpiry),
        ...(options.backup ? backups(options.name, namespace) : []),
    ];
}

function availability(name: string, members: string, namespace: string): Alert[] {
    const hasLeader = `etcd_server_has_leader{${members}}`;
    // Prometheus cannot scrape a Pending pod, and a crash-looping pod answers now and then. The send failures of their
    // peers reveal both. Peers without a leader are ignored, because they are cut off themselves.
    const failures = `rate(etcd_network_peer_sent_failures_total{${members}}[5m])`;
    const unreachable = `sum by (namespace, job, To) (${failures} and on (namespace, job, pod) ${hasLeader} == 1) > 0.1`;
    // A learner keeps reporting its last leader after the quorum is lost.
    const leaderSeen = `(${hasLeader} unless etcd_server_is_learner{${members}} == 1) or up{${members}} * 0`;
    // kube-state-metrics, if installed, also covers pods that have no address or are unready for another reason.
    const set = `{namespace="${namespace}", statefulset="${name}"}`;
    const unready = `kube_statefulset_status_replicas_ready${set} == 0 and kube_statefulset_replicas${set} > 0`;
    return [
        {
            name: "EtcdMemberDown",
            severity: "warning",
            expr: `up{${members}} == 0 or ${unreachable}`,
            for: "10m",
            summary: "An etcd member is down",
            description:
                "{{ if $labels.pod }}Pod {{ $labels.pod }}{{ else }}Member {{ $labels.To }}{{ end }} has been unreachable for 10 minutes. No data is lost while the other members keep a quorum.",
            runbook: "troubleshooting.md#a-member-is-down",
        },
        {
            name: "EtcdNoLeader",
            severity: "critical",
            expr: `max ${PER_CLUSTER} (${leaderSeen}) == 0 or on (namespace) max by (namespace) (${unready})`,
            for: "2m",
            summary: "etcd has no leader",
            description: "No member is serving, so reads and writes fail, or Prometheus cannot reach any member.",
            runbook: "troubleshooting.md#no-leader",
        },
        {
            name: "EtcdLearnerWaits",
            severity: "warning",
            expr: `etcd_server_is_learner{${members}} == 1`,
            for: "30m",
            summary: "A new etcd member is still a learner",
            description:
                "Pod {{ $labels.pod }} has been a learner for 30 minutes. The cluster tolerates fewer failures until it is promoted.",
            runbook: "troubleshooting.md#a-member-is-down",
        },
        {
            name: "EtcdNotWatched",
            severity: "warning",
            expr: `absent(up{${members}})`,
            for: "15m",
            summary: "Prometheus scrapes no etcd member",
            description:
                "There are no member pods, or Prometheus does not select the PodMonitor. Alerts on the members cannot fire.",
            runbook: "monitoring.md#no-metrics-arrive",
        },
        {
            name: "EtcdLeaderChanges",
            severity: "warning",
            // A rollout or a scale-down changes the leader once. Each member counts changes since its own start.
            expr: `max ${PER_CLUSTER} (increase(etcd_server_leader_changes_seen_total{${members}}[15m])) >= 4`,
            for: "5m",
            summary: "The etcd leader changes frequently",
            description:
                "The leader changed {{ $value | humanize }} times in 15 minutes. Each election pauses writes for a second or more.",
            runbook: "troubleshooting.md#slow-disks-and-networks",
        },
    ];
}

/**
 * Fires if a pod had two member IDs within an hour, which means that its disk was lost or its data quarantined. etcd
 * has no metric for either. Scaling down and up also changes the ID; kube-state-metrics lets the alert exclude that.
 */
function memberReplaced(name: string, members: string, namespace: string): Alert {
    const ids = `count by (namespace, job, pod, server_id) (last_over_time(etcd_server_id{${members}}[1h]))`;
    const scaled = `changes(kube_statefulset_replicas{namespace="${namespace}", statefulset="${name}"}[1h]) > 0`;
    return {
        name: "EtcdMemberReplaced",
        severity: "warning",
        expr: `count by (namespace, job, pod) (${ids}) > 1 unless on (namespace) (${scaled})`,
        for: "0m",
        summary: "An etcd member was replaced",
        description:
            "Pod {{ $labels.pod }} rejoined as a new member because its disk was lost or its data was quarantined. The cluster needs no repair.",
        runbook: "troubleshooting.md#a-member-was-replaced",
    };
}

function latency(members: string): Alert[] {
    const slow = (name: string, histogram: string, seconds: number, operation: string): Alert => ({
        name,
        severity: "warning",
        expr: `${p99(histogram, members)} > ${seconds}`,
        for: "10m",
        summary: `etcd ${operation} latency is high`,
        description: `The p99 latency in pod {{ $labels.pod }} is {{ $value | humanizeDuration }}. Latency above ${seconds} s can cause leader elections.`,
        runbook: "troubleshooting.md#slow-disks-and-networks",
    });
    return [
        slow("EtcdSlowFsync", "etcd_disk_wal_fsync_duration_seconds", 0.5, "WAL fsync"),
        slow("EtcdSlowCommit", "etcd_disk_backend_commit_duration_seconds", 0.25, "backend commit"),
        slow("EtcdSlowPeers", "etcd_network_peer_round_trip_time_seconds", 0.15, "peer round-trip"),
    ];
}

function database(members: string): Alert[] {
    const full = (severity: Alert["severity"], percent: number): Alert => ({
        name: "EtcdQuotaLow",
        severity,
        expr: `max ${PER_CLUSTER} (100 * etcd_mvcc_db_total_size_in_bytes{${members}} / etcd_server_quota_backend_bytes{${members}}) > ${percent}`,
        for: "10m",
        summary: `The etcd database has reached ${percent}% of its quota`,
        description: "The database uses {{ $value | humanize }}% of its quota. At 100%, etcd rejects all writes.",
        runbook: "troubleshooting.md#the-database-is-full",
    });
    const rejected = `grpc_server_handled_total{${members}, grpc_service="etcdserverpb.KV", grpc_code="ResourceExhausted"}`;
    return [
        full("warning", 75),
        full("critical", 90),
        {
            name: "EtcdNoSpace",
            severity: "critical",
            expr: `sum ${PER_CLUSTER} (increase(${rejected}[5m])) > 0`,
            for: "0m",
            summary: "etcd is rejecting writes",
            description:
                "{{ $value | humanize }} writes were rejected in 5 minutes. The database is full (alarm NOSPACE), or a member is overloaded.",
            runbook: "troubleshooting.md#the-database-is-full",
        },
        {
            name: "EtcdCorrupt",
            severity: "critical",
            expr: `min ${PER_CLUSTER} (etcd_server_healthcheck{${members}, name="data_corruption"}) == 0`,
            for: "0m",
            summary: "An etcd member's data differs from the others'",
            description: "etcd has raised the CORRUPT alarm, and no member is Ready.",
            runbook: "troubleshooting.md#alarm-corrupt",
        },
        {
            name: "EtcdDefragmentationStuck",
            severity: "warning",
            expr: `etcd_disk_defrag_inflight{${members}} == 1`,
            for: "10m",
            summary: "Defragmentation of an etcd member is stuck",
            description:
                "Pod {{ $labels.pod }} has been defragmenting for 10 minutes and serves no requests meanwhile.",
            runbook: "operations.md#defragmentation",
        },
    ];
}

/** Running out of memory or disk space stops a member without raising an etcd alarm. */
function capacity({ name, resources }: EtcdOptions, members: string, namespace: string): Alert[] {
    const limit = resources.limits.memory!;
    // Resident memory would include the mapped database, which the kernel can reclaim.
    const heap = `go_memstats_sys_bytes{${members}} - go_memstats_heap_released_bytes{${members}}`;
    const pvcs = `{namespace="${namespace}", persistentvolumeclaim=~"${PVC_TEMPLATE}-${name}-[0-9]+"}`;
    const used = `1 - kubelet_volume_stats_available_bytes${pvcs} / kubelet_volume_stats_capacity_bytes${pvcs}`;
    const volume = (severity: Alert["severity"], percent: number): Alert => ({
        name: "EtcdVolumeFillingUp",
        severity,
        expr: `max by (namespace, persistentvolumeclaim) (100 * (${used})) > ${percent}`,
        for: "5m",
        summary: `An etcd volume is ${percent}% full`,
        description:
            "PVC {{ $labels.persistentvolumeclaim }} is {{ $value | humanize }}% full. A full volume stops the member. Raise storageSize.",
        runbook: "production.md#sizing",
    });
    return [
        {
            name: "EtcdMemoryHigh",
            severity: "warning",
            // Above GOMEMLIMIT, the garbage collector cannot free enough memory.
            expr: `100 * (${heap}) / ${parseQuantity(limit)} > 80`,
            for: "5m",
            summary: "An etcd member is close to its memory limit",
            description: `Pod {{ $labels.pod }} uses {{ $value | humanize }}% of ${limit} and may be OOM-killed. Raise resources.limits.memory.`,
            runbook: "production.md#sizing",
        },
        volume("warning", 80),
        volume("critical", 90),
    ];
}

/** Fires if a database meets the thresholds of scripts/defrag/databases.sh for more than two scheduled runs. */
function defragmentationOverdue(members: string, schedule: string): Alert {
    const size = `etcd_mvcc_db_total_size_in_bytes{${members}}`;
    const free = `(${size} - etcd_mvcc_db_total_size_in_use_in_bytes{${members}})`;
    const quota = `etcd_server_quota_backend_bytes{${members}}`;
    const large = `${free} > 0.45 * ${size} and ${size} > 100 * 2^20`;
    const nearQuota = `${free} > 0.1 * ${quota} and ${size} > 0.8 * ${quota}`;
    return {
        name: "EtcdDefragmentationOverdue",
        severity: "warning",
        expr: `max ${PER_CLUSTER} ((${large}) or (${nearQuota}))`,
        for: `${2 * longestInterval(schedule) + 3600}s`,
        summary: "etcd defragmentation is overdue",
        description:
            "{{ $value | humanize1024 }}B could be reclaimed, but the last two scheduled runs did not reclaim it.",
        runbook: "operations.md#defragmentation",
    };
}

/** A failed rollout Job is visible only with kube-state-metrics. Mixed etcd versions are visible without it. */
function rollouts({ name }: EtcdOptions, members: string, namespace: string): Alert[] {
    const failed = `kube_job_failed{namespace="${namespace}", job_name="${namesOf(name).rollout}", condition="true"} == 1`;
    const versions = `count ${PER_CLUSTER} (count by (namespace, job, server_version) (etcd_server_version{${members}})) > 1`;
    return [
        {
            name: "EtcdRolloutHeld",
            severity: "warning",
            expr: `max by (namespace) (${failed}) or on (namespace) (${versions})`,
            for: "1h",
            summary: "An etcd rollout is incomplete",
            description:
                "The rollout Job failed, or the members run different etcd versions. The output of `pulumi up` and the Job's log give the reason.",
            runbook: "operations.md#rolling-changes",
        },
    ];
}

/**
 * etcd has no metric for certificate expiry. The date comes from cert-manager, or this program writes it into the rule.
 */
function certificates(options: EtcdOptions, namespace: string, generatedExpiry?: number): Alert[] {
    const names = certificateObjects(options).join("|");
    const earliest = (time: "expiration" | "renewal") => {
        const series = (label: string) =>
            `certmanager_certificate_${time}_timestamp_seconds{name=~"${names}", ${label}="${namespace}"}`;
        return `min(${series("namespace")} or ${series("exported_namespace")})`;
    };
    const expiry =
        options.tls === "cert-manager" ? earliest("expiration") : generatedExpiry && `vector(${generatedExpiry})`;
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
        runbook: "tls-and-secrets.md#expired-certificates",
    });
    return expiry ? [expiresWithin("warning", 30), expiresWithin("critical", 7)] : [];
}

/** Alerts on the latest backup results. These metrics carry their own namespace and cluster labels. */
function backups(cluster: string, namespace: string): Alert[] {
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
            runbook: "backups.md#when-a-backup-fails",
        },
        {
            name: "EtcdBackupFailed",
            severity: "warning",
            expr: `max(etcd_backup_last_failure_timestamp_seconds${matchers}) > max(${success})`,
            // The time limit of a backup, including its retries.
            for: "1h",
            summary: "The last etcd backup failed",
            description: "Earlier backups are kept. An event on the StatefulSet gives the reason.",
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
