/** Alerts on the database, and on the memory and volume that hold it. */
import { FRAGMENTED_SHARE, LARGE_BYTES, LEAST_GAIN_SHARE, NEAR_QUOTA_SHARE } from "../../contract/shared-constants";
import { PVC_TEMPLATE } from "../../names";
import type { Options } from "../../settings/options";
import { longestInterval } from "../../settings/values/cron";
import { parseQuantity } from "../../settings/values/quantity";
import { PER_CLUSTER, type Alert } from "./alert";

export function databaseAlerts(members: string): Alert[] {
    const full = (severity: Alert["severity"], percent: number): Alert => ({
        name: "EtcdQuotaLow",
        severity,
        expr: `max ${PER_CLUSTER} (100 * etcd_mvcc_db_total_size_in_bytes{${members}} / etcd_server_quota_backend_bytes{${members}}) > ${percent}`,
        for: "10m",
        summary: `The etcd database has reached ${percent}% of its quota`,
        description:
            "The database uses {{ $value | humanize }}% of its quota. At 100%, etcd rejects all writes. Discarding the history frees space.",
        command: "reclaim",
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
            command: "doctor",
            runbook: "troubleshooting.md#the-database-is-full",
        },
        {
            name: "EtcdCorrupt",
            severity: "critical",
            expr: `min ${PER_CLUSTER} (etcd_server_healthcheck{${members}, name="data_corruption"}) == 0`,
            for: "0m",
            summary: "An etcd member's data differs from the others'",
            description: "etcd has raised the CORRUPT alarm, and no member is Ready.",
            command: "doctor",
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
export function capacityAlerts({ name, resources }: Options<"resources">, members: string, namespace: string): Alert[] {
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

/** Fires if a database meets the thresholds of the defragmentation Job for more than two scheduled runs. */
export function defragmentationOverdue(members: string, schedule: string): Alert {
    const size = `etcd_mvcc_db_total_size_in_bytes{${members}}`;
    const free = `(${size} - etcd_mvcc_db_total_size_in_use_in_bytes{${members}})`;
    const quota = `etcd_server_quota_backend_bytes{${members}}`;
    const large = `${free} > ${FRAGMENTED_SHARE} * ${size} and ${size} > ${LARGE_BYTES}`;
    const nearQuota = `${free} > ${LEAST_GAIN_SHARE} * ${quota} and ${size} > ${NEAR_QUOTA_SHARE} * ${quota}`;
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
