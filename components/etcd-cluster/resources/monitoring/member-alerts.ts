/** Alerts on the members: whether they are up, agree on a leader, and are fast enough. */
import { PER_CLUSTER, type Alert } from "./alert";

const p99 = (histogram: string, members: string) =>
    `histogram_quantile(0.99, sum by (namespace, job, pod, le) (rate(${histogram}_bucket{${members}}[5m])))`;

export function availabilityAlerts(name: string, members: string, namespace: string): Alert[] {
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
            command: "doctor",
            runbook: "troubleshooting.md#a-member-is-down",
        },
        {
            name: "EtcdNoLeader",
            severity: "critical",
            expr: `max ${PER_CLUSTER} (${leaderSeen}) == 0 or on (namespace) max by (namespace) (${unready})`,
            for: "2m",
            summary: "etcd has no leader",
            description: "No member is serving, so reads and writes fail, or Prometheus cannot reach any member.",
            command: "doctor",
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
            command: "doctor",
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
            command: "doctor",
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
export function memberReplaced(name: string, members: string, namespace: string): Alert {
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

export function latencyAlerts(members: string): Alert[] {
    const slow = (name: Alert["name"], histogram: string, seconds: number, operation: string): Alert => ({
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
