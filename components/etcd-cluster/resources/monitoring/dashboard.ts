/** A cluster's Grafana dashboard. index.ts loads this module lazily. */
import { DashboardBuilder, DatasourceVariableBuilder, type Dashboard } from "@grafana/grafana-foundation-sdk/dashboard";
import { DataqueryBuilder } from "@grafana/grafana-foundation-sdk/prometheus";
import { PanelBuilder } from "@grafana/grafana-foundation-sdk/timeseries";
import { createHash } from "crypto";

/** One series, or one per member if `legend` refers to a label. */
export interface Query {
    expr: string;
    legend: string;
}

export interface Panel {
    title: string;
    /** A Grafana unit ID. */
    unit: string;
    /** How to read the panel. */
    description: string;
    queries: Query[];
}

const POD = "{{pod}}";

/** The panels, most important first. `members` holds the label matchers for the members' metrics. */
export function panels(members: string): Panel[] {
    const series = (metric: string) => `${metric}{${members}}`;
    const rate = (metric: string) => `rate(${series(metric)}[$__rate_interval])`;
    const p99 = (histogram: string) => `histogram_quantile(0.99, sum by (pod, le) (${rate(`${histogram}_bucket`)}))`;
    const singleQuery = (title: string, unit: string, description: string, expr: string, legend = POD): Panel => ({
        title,
        unit,
        description,
        queries: [{ expr, legend }],
    });
    return [
        {
            title: "Members",
            unit: "none",
            description:
                "Members that are up, and members that have a leader. The cluster serves only with a majority.",
            queries: [
                { expr: `sum(${series("up")})`, legend: "up" },
                { expr: `sum(${series("etcd_server_has_leader")}) or vector(0)`, legend: "have a leader" },
            ],
        },
        singleQuery("Leader", "none", "1 for the current leader.", series("etcd_server_is_leader")),
        {
            title: "Database",
            unit: "bytes",
            description:
                "etcd rejects writes at the quota. Space that is not in use is reused, or released by defragmentation.",
            queries: [
                { expr: series("etcd_mvcc_db_total_size_in_bytes"), legend: POD },
                { expr: `max(${series("etcd_mvcc_db_total_size_in_use_in_bytes")})`, legend: "in use" },
                { expr: `min(${series("etcd_server_quota_backend_bytes")})`, legend: "quota" },
            ],
        },
        singleQuery(
            "Keys",
            "short",
            "Number of keys at the latest revision.",
            series("etcd_debugging_mvcc_keys_total"),
        ),
        singleQuery(
            "Requests",
            "reqps",
            "gRPC requests by method. A watch is counted once, when it starts.",
            `sum by (grpc_method) (${rate("grpc_server_started_total")}) > 0`,
            "{{grpc_method}}",
        ),
        singleQuery(
            "WAL fsync latency (p99)",
            "s",
            "Latency above 0.5 s can cause leader elections.",
            p99("etcd_disk_wal_fsync_duration_seconds"),
        ),
        singleQuery(
            "Backend commit latency (p99)",
            "s",
            "Latency above 0.25 s slows down clients.",
            p99("etcd_disk_backend_commit_duration_seconds"),
        ),
        singleQuery(
            "Peer round-trip time (p99)",
            "s",
            "Every write needs one round trip.",
            p99("etcd_network_peer_round_trip_time_seconds"),
        ),
        singleQuery(
            "Pending proposals",
            "short",
            "A lasting backlog means that the disks or the network are slow.",
            series("etcd_server_proposals_pending"),
        ),
        singleQuery("Watchers", "short", "Number of active watchers.", series("etcd_debugging_mvcc_watcher_total")),
        singleQuery(
            "Memory",
            "bytes",
            "Resident memory of etcd. Expect about the size of the database.",
            series("process_resident_memory_bytes"),
        ),
        singleQuery("CPU", "short", "Cores in use.", rate("process_cpu_seconds_total")),
    ];
}

export function archivePanels(name: string, namespace: string): Panel[] {
    const series = (metric: string) => `etcd_archive_${metric}{namespace="${namespace}", cluster="${name}"}`;
    return [
        {
            title: "Archive age",
            unit: "s",
            description: "Losing all volumes loses the writes within the lag.",
            queries: [
                { expr: `min(${series("lag_seconds")})`, legend: "lag" },
                { expr: `time() - max(${series("verified_timestamp_seconds")} > 0)`, legend: "since verified" },
                { expr: `time() - max(${series("last_gap_timestamp_seconds")} > 0) < 3600`, legend: "since a gap" },
            ],
        },
        {
            title: "Archive revisions",
            unit: "none",
            description: "A verified revision was downloaded, replayed and compared with the members.",
            queries: [
                { expr: `max(${series("revision")})`, legend: "archived" },
                { expr: `max(${series("verified_revision")} > 0)`, legend: "verified" },
            ],
        },
    ];
}

/** Two panels per row of Grafana's 24 columns. */
const WIDTH = 12;
const HEIGHT = 7;

/** `$__rate_interval` is at least four times `minStep`, or else four times the scrape interval that the data source declares. */
export function dashboard(
    name: string,
    namespace: string,
    members: string,
    isContinuous = false,
    minStep?: string,
): Dashboard {
    const datasource = { type: "prometheus", uid: "${datasource}" };
    // Grafana rejects a second dashboard with the same UID.
    const uid = `etcd-${createHash("sha256").update(`${namespace}/${name}`).digest("hex").slice(0, 16)}`;
    const builder = new DashboardBuilder(`etcd ${namespace}/${name}`)
        .uid(uid)
        .tags(["etcd"])
        .readonly()
        .refresh("1m")
        .time({ from: "now-3h", to: "now" })
        .withVariable(new DatasourceVariableBuilder("datasource").label("Prometheus").type("prometheus"));
    for (const { title, unit, description, queries } of [
        ...panels(members),
        ...(isContinuous ? archivePanels(name, namespace) : []),
    ]) {
        const panel = new PanelBuilder()
            .title(title)
            .description(description)
            .unit(unit)
            .min(0)
            .datasource(datasource)
            .span(WIDTH)
            .height(HEIGHT);
        queries.forEach(({ expr, legend }, index) => {
            const query = new DataqueryBuilder()
                .refId(String.fromCharCode("A".charCodeAt(0) + index))
                .datasource(datasource)
                .expr(expr)
                .legendFormat(legend);
            panel.withTarget(minStep ? query.interval(minStep) : query);
        });
        builder.withPanel(panel);
    }
    return builder.build();
}
