/**
 * The dashboard for Grafana, one for each cluster. Loaded only where it is wanted: the library that types it takes a while to read.
 */
import { DashboardBuilder, DatasourceVariableBuilder } from "@grafana/grafana-foundation-sdk/dashboard";
import type { Dashboard } from "@grafana/grafana-foundation-sdk/dashboard";
import { DataqueryBuilder } from "@grafana/grafana-foundation-sdk/prometheus";
import { PanelBuilder } from "@grafana/grafana-foundation-sdk/timeseries";
import { createHash } from "crypto";

/** One curve, or one for each member: `legend` names its label. */
export interface Query {
    expr: string;
    legend: string;
}

export interface Panel {
    title: string;
    /** As Grafana calls it. */
    unit: string;
    /** What is seen in it that matters. */
    description: string;
    queries: Query[];
}

const POD = "{{pod}}";

/** All of them, by what is looked at first. `members` chooses what Prometheus reads from the members. */
export function panels(members: string): Panel[] {
    const of = (metric: string) => `${metric}{${members}}`;
    const rate = (metric: string) => `rate(${of(metric)}[$__rate_interval])`;
    const slowest = (histogram: string) =>
        `histogram_quantile(0.99, sum by (pod, le) (${rate(`${histogram}_bucket`)}))`;
    const one = (title: string, unit: string, description: string, expr: string, legend = POD): Panel => ({
        title,
        unit,
        description,
        queries: [{ expr, legend }],
    });
    return [
        {
            title: "Members",
            unit: "none",
            description: "Those that answer, and those that follow a leader. Fewer than a majority serve nobody.",
            queries: [
                { expr: `sum(${of("up")})`, legend: "answer" },
                { expr: `sum(${of("etcd_server_has_leader")}) or vector(0)`, legend: "have a leader" },
            ],
        },
        one("Leader", "none", "1 for the member that leads.", of("etcd_server_is_leader")),
        {
            title: "Database",
            unit: "bytes",
            description:
                "At the quota etcd refuses writes. What is not in use is used again, or given back by defragmenting.",
            queries: [
                { expr: of("etcd_mvcc_db_total_size_in_bytes"), legend: POD },
                { expr: `max(${of("etcd_mvcc_db_total_size_in_use_in_bytes")})`, legend: "in use" },
                { expr: `min(${of("etcd_server_quota_backend_bytes")})`, legend: "quota" },
            ],
        },
        one("Keys", "short", "As of the newest revision.", of("etcd_debugging_mvcc_keys_total")),
        one(
            "Calls",
            "reqps",
            "By what clients ask for; a watch counts when it begins.",
            `sum by (grpc_method) (${rate("grpc_server_started_total")}) > 0`,
            "{{grpc_method}}",
        ),
        one(
            "Writes to the log: slowest of a hundred",
            "s",
            "More than 0.5 s endangers the leader.",
            slowest("etcd_disk_wal_fsync_duration_seconds"),
        ),
        one(
            "Commits to the database: slowest of a hundred",
            "s",
            "More than 0.25 s makes clients wait.",
            slowest("etcd_disk_backend_commit_duration_seconds"),
        ),
        one(
            "Round trips between members: slowest of a hundred",
            "s",
            "Each write takes one of them.",
            slowest("etcd_network_peer_round_trip_time_seconds"),
        ),
        one(
            "Proposals that wait",
            "short",
            "Many that stay: the disks or the network are slow.",
            of("etcd_server_proposals_pending"),
        ),
        one("Watchers", "short", "Clients that wait for changes.", of("etcd_debugging_mvcc_watcher_total")),
        one(
            "Memory",
            "bytes",
            "Of the process; etcd wants about what the database has.",
            of("process_resident_memory_bytes"),
        ),
        one("Processor", "short", "Cores in use.", rate("process_cpu_seconds_total")),
    ];
}

/** Of 24 columns; two panels a row. */
const WIDTH = 12;
const HEIGHT = 7;

/** The dashboard of the cluster called `name`. */
export function dashboard(name: string, namespace: string, members: string): Dashboard {
    const datasource = { type: "prometheus", uid: "${datasource}" };
    // Grafana takes no second dashboard of one ID.
    const uid = `etcd-${createHash("sha256").update(`${namespace}/${name}`).digest("hex").slice(0, 16)}`;
    const builder = new DashboardBuilder(`etcd ${namespace}/${name}`)
        .uid(uid)
        .tags(["etcd"])
        .readonly()
        .refresh("1m")
        .time({ from: "now-3h", to: "now" })
        .withVariable(new DatasourceVariableBuilder("datasource").label("Prometheus").type("prometheus"));
    for (const { title, unit, description, queries } of panels(members)) {
        const panel = new PanelBuilder()
            .title(title)
            .description(description)
            .unit(unit)
            .min(0)
            .datasource(datasource)
            .span(WIDTH)
            .height(HEIGHT);
        queries.forEach(({ expr, legend }, index) =>
            panel.withTarget(
                new DataqueryBuilder()
                    .refId(String.fromCharCode("A".charCodeAt(0) + index))
                    .datasource(datasource)
                    .expr(expr)
                    .legendFormat(legend),
            ),
        );
        builder.withPanel(panel);
    }
    return builder.build();
}
