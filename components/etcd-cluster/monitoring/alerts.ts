/**
 * The alerts, as data: what fires when, how urgent it is, and the section that says what to do. They take up what etcd's own mixin means by
 * its alerts, and leave out what is known to cry wolf there: failed calls (an ended watch counts as one), growth, fragmentation.
 *
 * `etcd_debugging_server_alarms` is read nowhere: it counts every refused write, an alarm that was taken back once leaves the rest
 * standing, and a restart forgets all. A full database is told by the writes that are refused, a corrupt one by the readiness check.
 */
import { certificateObjects } from "../tls/cert-manager";
import type { EtcdOptions } from "../config/options";
import { CLAIM, namesOf } from "../names";
import { longestPause } from "../config/validation/cron";
import { parseQuantity } from "../config/validation/quantity";

export interface Alert {
    /** Two of one name differ in severity: Alertmanager's usual rule then mutes the warning beside what is critical. */
    name: string;
    severity: "warning" | "critical";
    /** PromQL: who is concerned, and a number that `description` may show. */
    expr: string;
    /** How long it must be so before anybody is told. */
    for: string;
    summary: string;
    description: string;
    /** Document below docs/, and its section. */
    runbook: string;
}

const DAY = 24 * 60 * 60;

/** What holds of the cluster as a whole, so that one alert comes and not one a member. */
const WHOLE = "by (namespace, job)";

/** The slowest hundredth of what a histogram measured, for each member. */
const slowest = (histogram: string, members: string) =>
    `histogram_quantile(0.99, sum by (namespace, job, pod, le) (rate(${histogram}_bucket{${members}}[5m])))`;

/** `members` chooses what Prometheus reads from the members, `where` is the namespace. */
export function alerts(options: EtcdOptions, members: string, where: string, certificateEnds?: number): Alert[] {
    return [
        ...availability(options.name, members, where),
        replaced(options.name, members, where),
        ...speed(members),
        ...database(members),
        ...capacity(options, members, where),
        ...(options.defragmentation === "off" ? [] : [overdue(members, options.defragmentation)]),
        ...rollouts(options, members, where),
        ...certificates(options, where, certificateEnds),
        ...(options.backup ? backups(options.name, where) : []),
    ];
}

function availability(name: string, members: string, where: string): Alert[] {
    const hasLeader = `etcd_server_has_leader{${members}}`;
    // A pod that waits for a node has no address, so Prometheus knows nothing of it, and one that crashes again and again answers now and then:
    // then its peers tell, but for those that are cut off themselves.
    const failures = `rate(etcd_network_peer_sent_failures_total{${members}}[5m])`;
    const unreached = `sum by (namespace, job, To) (${failures} and on (namespace, job, pod) ${hasLeader} == 1) > 0.1`;
    // A learner goes on to name the leader that it had.
    const followed = `(${hasLeader} unless etcd_server_is_learner{${members}} == 1) or up{${members}} * 0`;
    // Where kube-state-metrics runs, also of pods that have no address, or do not serve for another reason.
    const set = `{namespace="${where}", statefulset="${name}"}`;
    const unready = `kube_statefulset_status_replicas_ready${set} == 0 and kube_statefulset_replicas${set} > 0`;
    return [
        {
            name: "EtcdMemberDown",
            severity: "warning",
            expr: `up{${members}} == 0 or ${unreached}`,
            for: "10m",
            summary: "A member of etcd is away",
            description:
                "{{ if $labels.pod }}Pod {{ $labels.pod }}{{ else }}The member with the ID {{ $labels.To }}{{ end }} has not answered for ten minutes. While a quorum serves nothing is lost.",
            runbook: "operations.md#a-member-is-away",
        },
        {
            name: "EtcdNoLeader",
            severity: "critical",
            expr: `max ${WHOLE} (${followed}) == 0 or on (namespace) max by (namespace) (${unready})`,
            for: "2m",
            summary: "etcd has no leader",
            description: "No member serves: reads and writes fail. Or Prometheus cannot reach any of them any more.",
            runbook: "operations.md#no-leader",
        },
        {
            name: "EtcdLearnerWaits",
            severity: "warning",
            expr: `etcd_server_is_learner{${members}} == 1`,
            for: "30m",
            summary: "A new member of etcd does not get its vote",
            description:
                "Pod {{ $labels.pod }} has been joining for half an hour. Until it has a vote the cluster bears fewer failures.",
            runbook: "operations.md#a-member-is-away",
        },
        {
            name: "EtcdNotWatched",
            severity: "warning",
            expr: `absent(up{${members}})`,
            for: "15m",
            summary: "Prometheus reads no member of etcd",
            description: "There is no pod, or Prometheus does not take up the PodMonitor: no other alert can fire.",
            runbook: "monitoring.md#nothing-arrives",
        },
        {
            name: "EtcdLeaderChanges",
            severity: "warning",
            // A rollout and a scale-down change it once each. Each member counts by itself, from its start.
            expr: `max ${WHOLE} (increase(etcd_server_leader_changes_seen_total{${members}}[15m])) >= 4`,
            for: "5m",
            summary: "The leader of etcd changes often",
            description: "{{ $value | humanize }} changes in 15 minutes. Each stops writes for a second or more.",
            runbook: "operations.md#slow-disks-and-networks",
        },
    ];
}

/**
 * A pod has had two member IDs within an hour: its disk was lost, or its data set aside. etcd has no metric of either. So it is with members
 * that left and came back, which kube-state-metrics knows of.
 */
function replaced(name: string, members: string, where: string): Alert {
    const ids = `count by (namespace, job, pod, server_id) (last_over_time(etcd_server_id{${members}}[1h]))`;
    const scaled = `changes(kube_statefulset_replicas{namespace="${where}", statefulset="${name}"}[1h]) > 0`;
    return {
        name: "EtcdMemberReplaced",
        severity: "warning",
        expr: `count by (namespace, job, pod) (${ids}) > 1 unless on (namespace) (${scaled})`,
        for: "0m",
        summary: "A pod of etcd has become another member",
        description:
            "Pod {{ $labels.pod }} has lost its disk, or its data was set aside. It has joined anew, and nothing is to be done for the cluster.",
        runbook: "operations.md#a-pod-has-become-another-member",
    };
}

function speed(members: string): Alert[] {
    const slow = (name: string, histogram: string, seconds: number, what: string): Alert => ({
        name,
        severity: "warning",
        expr: `${slowest(histogram, members)} > ${seconds}`,
        for: "10m",
        summary: `${what} of etcd is slow`,
        description: `One of a hundred takes {{ $value | humanizeDuration }} in pod {{ $labels.pod }}; more than ${seconds} s endangers the leader.`,
        runbook: "operations.md#slow-disks-and-networks",
    });
    return [
        slow("EtcdSlowFsync", "etcd_disk_wal_fsync_duration_seconds", 0.5, "The log's disk"),
        slow("EtcdSlowCommit", "etcd_disk_backend_commit_duration_seconds", 0.25, "The database's disk"),
        slow("EtcdSlowPeers", "etcd_network_peer_round_trip_time_seconds", 0.15, "The network between members"),
    ];
}

function database(members: string): Alert[] {
    const full = (severity: Alert["severity"], percent: number): Alert => ({
        name: "EtcdQuotaLow",
        severity,
        expr: `max ${WHOLE} (100 * etcd_mvcc_db_total_size_in_bytes{${members}} / etcd_server_quota_backend_bytes{${members}}) > ${percent}`,
        for: "10m",
        summary: `The database of etcd has reached ${percent} % of its quota`,
        description: "{{ $value | humanize }} % are used. At 100 % etcd refuses all writes.",
        runbook: "operations.md#the-database-is-full",
    });
    const refused = `grpc_server_handled_total{${members}, grpc_service="etcdserverpb.KV", grpc_code="ResourceExhausted"}`;
    return [
        full("warning", 75),
        full("critical", 90),
        {
            name: "EtcdNoSpace",
            severity: "critical",
            expr: `sum ${WHOLE} (increase(${refused}[5m])) > 0`,
            for: "0m",
            summary: "etcd refuses writes",
            description:
                "{{ $value | humanize }} writes were refused in five minutes: the database is full (alarm NOSPACE), or a member has more to do than it can.",
            runbook: "operations.md#the-database-is-full",
        },
        {
            name: "EtcdCorrupt",
            severity: "critical",
            expr: `min ${WHOLE} (etcd_server_healthcheck{${members}, name="data_corruption"}) == 0`,
            for: "0m",
            summary: "A member of etcd has other data than the rest",
            description: "etcd has raised its alarm CORRUPT, and no member is Ready.",
            runbook: "operations.md#alarm-corrupt",
        },
        {
            name: "EtcdDefragmentationStuck",
            severity: "warning",
            expr: `etcd_disk_defrag_inflight{${members}} == 1`,
            for: "10m",
            summary: "Defragmenting a member of etcd does not end",
            description: "Pod {{ $labels.pod }} has answered nobody for ten minutes.",
            runbook: "operations.md#defragmentation",
        },
    ];
}

/** Memory and volume, which end a member instead of raising an alarm. */
function capacity({ name, resources }: EtcdOptions, members: string, where: string): Alert[] {
    const limit = resources.limits.memory!;
    // Not the resident size: that counts the mapped database, which the kernel takes back when memory is short.
    const heap = `go_memstats_sys_bytes{${members}} - go_memstats_heap_released_bytes{${members}}`;
    const claims = `{namespace="${where}", persistentvolumeclaim=~"${CLAIM}-${name}-[0-9]+"}`;
    const used = `1 - kubelet_volume_stats_available_bytes${claims} / kubelet_volume_stats_capacity_bytes${claims}`;
    const volume = (severity: Alert["severity"], percent: number): Alert => ({
        name: "EtcdVolumeFillingUp",
        severity,
        expr: `max by (namespace, persistentvolumeclaim) (100 * (${used})) > ${percent}`,
        for: "5m",
        summary: `A volume of etcd is ${percent} % full`,
        description:
            "PVC {{ $labels.persistentvolumeclaim }} is {{ $value | humanize }} % full. A full volume stops the member. Raise storageSize.",
        runbook: "sizing.md#memory-and-volume",
    });
    return [
        {
            name: "EtcdMemoryHigh",
            severity: "warning",
            // Above GOMEMLIMIT: the garbage collector cannot free enough any more.
            expr: `100 * (${heap}) / ${parseQuantity(limit)} > 80`,
            for: "5m",
            summary: "A member of etcd is close to its memory limit",
            description: `Pod {{ $labels.pod }} uses {{ $value | humanize }} % of ${limit} and may be OOM-killed. Raise resources.limits.memory.`,
            runbook: "sizing.md#memory-and-volume",
        },
        volume("warning", 80),
        volume("critical", 90),
    ];
}

/** What the schedule would have changed: a database that is worth it, by the measure of scripts/defrag/databases.sh, for two runs and more. */
function overdue(members: string, schedule: string): Alert {
    const size = `etcd_mvcc_db_total_size_in_bytes{${members}}`;
    const free = `(${size} - etcd_mvcc_db_total_size_in_use_in_bytes{${members}})`;
    const quota = `etcd_server_quota_backend_bytes{${members}}`;
    const large = `${free} > 0.45 * ${size} and ${size} > 100 * 2^20`;
    const nearQuota = `${free} > 0.1 * ${quota} and ${size} > 0.8 * ${quota}`;
    return {
        name: "EtcdDefragmentationOverdue",
        severity: "warning",
        expr: `max ${WHOLE} ((${large}) or (${nearQuota}))`,
        for: `${2 * longestPause(schedule) + 3600}s`,
        summary: "Databases of etcd are not defragmented",
        description: "{{ $value | humanize1024 }}B could be given back, and two runs in a row have not done it.",
        runbook: "operations.md#defragmentation",
    };
}

/** What the rollout's Job says is read by kube-state-metrics, where that runs. Half an upgrade shows without it. */
function rollouts({ name }: EtcdOptions, members: string, where: string): Alert[] {
    const failed = `kube_job_failed{namespace="${where}", job_name="${namesOf(name).rollout}", condition="true"} == 1`;
    const versions = `count ${WHOLE} (count by (namespace, job, server_version) (etcd_server_version{${members}})) > 1`;
    return [
        {
            name: "EtcdRolloutHeld",
            severity: "warning",
            expr: `max by (namespace) (${failed}) or on (namespace) (${versions})`,
            for: "1h",
            summary: "A change of etcd has stopped half way",
            description:
                "Members run different revisions of their pods. `pulumi up` said why, and the rollout's log does.",
            runbook: "operations.md#rolling-changes",
        },
    ];
}

/** etcd does not say when its certificate ends. Who made it does: this program, which writes the time into the rule, or cert-manager. */
function certificates(options: EtcdOptions, where: string, ends?: number): Alert[] {
    const made = certificateObjects(options).join("|");
    const earliest = (time: "expiration" | "renewal") => {
        const of = (label: string) =>
            `certmanager_certificate_${time}_timestamp_seconds{name=~"${made}", ${label}="${where}"}`;
        return `min(${of("namespace")} or ${of("exported_namespace")})`;
    };
    const end = options.tls === "cert-manager" ? earliest("expiration") : ends && `vector(${ends})`;
    // An issuer may give a month or less, which cert-manager renews when two thirds of it are over.
    const inTime = options.tls === "cert-manager" ? ` unless on () ${earliest("renewal")} > time() - 3600` : "";
    const soon = (severity: Alert["severity"], days: number): Alert => ({
        name: "EtcdCertificateEnds",
        severity,
        expr: `${end} - time() < ${days * DAY}${inTime}`,
        for: "0m",
        summary: `The certificate of etcd ends within ${days} days`,
        description: "It ends in {{ $value | humanizeDuration }}. Then members and clients refuse new connections.",
        runbook: "operations.md#expired-certificates",
    });
    return end ? [soon("warning", 30), soon("critical", 7)] : [];
}

/** What the newest results of backups say; the metrics have these labels themselves. */
function backups(cluster: string, where: string): Alert[] {
    const of = `{namespace="${where}", cluster="${cluster}"}`;
    const success = `etcd_backup_last_success_timestamp_seconds${of}`;
    // A new cluster has none yet, and that is no reason to wake anybody.
    const newest = `max(${success} > 0 or process_start_time_seconds${of})`;
    return [
        {
            name: "EtcdBackupStale",
            severity: "warning",
            // One that is left out is made up for by the next.
            expr: `time() - ${newest} > 2 * max(etcd_backup_schedule_seconds${of}) + 3600`,
            for: "0m",
            summary: "etcd has no recent backup",
            description: "For {{ $value | humanizeDuration }} none was made and proven.",
            runbook: "backups.md#when-one-fails",
        },
        {
            name: "EtcdBackupFailed",
            severity: "warning",
            expr: `max(etcd_backup_last_failure_timestamp_seconds${of}) > max(${success})`,
            // As long as a run may take, with all its tries.
            for: "1h",
            summary: "The last backup of etcd failed",
            description: "Those of before are kept. An event of the StatefulSet says why.",
            runbook: "backups.md#when-one-fails",
        },
        {
            name: "EtcdBackupNotWatched",
            severity: "warning",
            expr: `absent(etcd_backup_schedule_seconds${of})`,
            for: "1h",
            summary: "Nothing tells whether backups of etcd are made",
            description: "Prometheus reads no results of backups.",
            runbook: "monitoring.md#nothing-arrives",
        },
    ];
}
