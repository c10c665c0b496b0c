// Uses promtool to check that each alert fires when it should, and that none fires on a healthy cluster.
// tests/e2e/drills/monitoring.test.ts checks the metric names against a real cluster.
import assert from "node:assert/strict";
import { spawnSync } from "child_process";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import type { EtcdClusterArgs } from "../../../components";
import { prometheusRule } from "../../../components/etcd-cluster/resources/monitoring/prometheus";
import { resolveTools } from "../../../tools/toolchain";
import { optionsOf } from "../../support/unit/options";

const ARGS: EtcdClusterArgs = {
    name: "db",
    namespace: "data",
    monitoring: { enabled: true, documents: "https://git.example.org/etcd" },
    monitoringNamespace: "monitoring",
    backup: { schedule: "0 * * * *", volume: "backups" },
};

/** The length of each case. There is one sample per minute, as with the longest `monitoring.interval`. */
const MINUTES = 240;
const DAY = 24 * 60 * 60;

/** The samples of each series, in promtool's expanding notation. */
type Series = Record<string, string>;

interface Rule {
    alert: string;
    labels: Record<string, string>;
    annotations: Record<string, string>;
}
interface Rules {
    groups: { rules: Rule[] }[];
}

const inDays = (days: number) => new Date(days * DAY * 1000).toISOString();
const rulesOf = (args: EtcdClusterArgs, expiresInDays = 60, certificate = "the CA") => {
    const generated = { "the members' certificate": inDays(900), [certificate]: inDays(expiresInDays) };
    return prometheusRule(optionsOf({ ...ARGS, ...args }), args.tls ? undefined : generated).spec as Rules;
};

const steady = (value: number, minutes = MINUTES) => `${value}x${minutes}`;
const growing = (by: number, minutes = MINUTES) => `0+${by}x${minutes}`;

const member = (ordinal: number, address = ordinal) =>
    `namespace="data", job="db", pod="db-${ordinal}", instance="10.0.0.${address}:2381", container="etcd"`;
const of = (ordinal: number, metric: string, more = "") => `${metric}{${member(ordinal)}${more}}`;

const BUCKETS = [0.128, 0.256, 0.512];

/** A histogram in which every observation is just below `seconds`. */
function latency(ordinal: number, histogram: string, seconds: number, more = ""): Series {
    const buckets = [...BUCKETS.map((le) => [String(le), le >= seconds]), ["+Inf", true]] as [string, boolean][];
    return Object.fromEntries(
        buckets.map(([le, isIn]) => [
            of(ordinal, `${histogram}_bucket`, `${more}, le="${le}"`),
            growing(isIn ? 600 : 0),
        ]),
    );
}

const QUOTA = 1000;
const FSYNC = "etcd_disk_wal_fsync_duration_seconds";
const COMMIT = "etcd_disk_backend_commit_duration_seconds";
const ROUND_TRIP = "etcd_network_peer_round_trip_time_seconds";
const handled = (ordinal: number, method: string, code: string) =>
    of(
        ordinal,
        "grpc_server_handled_total",
        `, grpc_service="etcdserverpb.${method}", grpc_method="x", grpc_code="${code}"`,
    );
const peer = (ordinal: number, to: number) => of(ordinal, "etcd_network_peer_sent_failures_total", `, To="id-${to}"`);
const corrupt = (ordinal: number) => of(ordinal, "etcd_server_healthcheck", ', name="data_corruption", type="readyz"');
const version = (ordinal: number, number: string) => of(ordinal, "etcd_server_version", `, server_version="${number}"`);
const identity = (ordinal: number, id: string, address = ordinal) =>
    `etcd_server_id{${member(ordinal, address)}, server_id="${id}"}`;
const backup = (metric: string) => `${metric}{namespace="data", cluster="db", job="etcd-backup-metrics"}`;
const volume = (what: string, pod: string) =>
    `kubelet_volume_stats_${what}_bytes{namespace="data", persistentvolumeclaim="datadir-${pod}", job="kubelet"}`;
const REPLICAS = 'kube_statefulset_replicas{namespace="data", statefulset="db"}';
const READY = 'kube_statefulset_status_replicas_ready{namespace="data", statefulset="db"}';
const JOB = 'kube_job_failed{namespace="data", job_name="db-rollout", condition="true"}';

const healthyMember = (ordinal: number): Series => ({
    [of(ordinal, "up")]: steady(1),
    [identity(ordinal, `id-${ordinal}`)]: steady(1),
    [of(ordinal, "etcd_server_has_leader")]: steady(1),
    [of(ordinal, "etcd_server_is_learner")]: steady(0),
    [of(ordinal, "etcd_server_leader_changes_seen_total")]: steady(1),
    [of(ordinal, "etcd_mvcc_db_total_size_in_bytes")]: steady(0.7 * QUOTA),
    [of(ordinal, "etcd_server_quota_backend_bytes")]: steady(QUOTA),
    [of(ordinal, "etcd_disk_defrag_inflight")]: steady(0),
    [corrupt(ordinal)]: steady(1),
    [of(ordinal, "go_memstats_sys_bytes")]: steady(1.5 * 2 ** 30),
    [of(ordinal, "go_memstats_heap_released_bytes")]: steady(0.375 * 2 ** 30),
    [volume("capacity", `db-${ordinal}`)]: steady(100),
    [volume("available", `db-${ordinal}`)]: steady(25),
    [version(ordinal, "3.6.16")]: steady(1),
    [handled(ordinal, "KV", "ResourceExhausted")]: steady(0),
    // A closed watch counts as a failed request, but is not a failure.
    [handled(ordinal, "Watch", "Unavailable")]: growing(60),
    ...latency(ordinal, FSYNC, 0.25),
    ...latency(ordinal, COMMIT, 0.12),
    ...latency(ordinal, ROUND_TRIP, 0.12, ', To="id-0"'),
    [peer(ordinal, (ordinal + 1) % 3)]: steady(0),
});

/** One backup per hour, with an occasional failed attempt. */
const BACKUPS: Series = {
    [backup("etcd_backup_schedule_seconds")]: steady(3600),
    [backup("process_start_time_seconds")]: steady(1),
    [backup("etcd_backup_last_success_timestamp_seconds")]: "0x59 3600x59 7200x59 10800x62",
    [backup("etcd_backup_last_failure_timestamp_seconds")]: "0x119 7000x120",
};

const HEALTHY: Series = { ...healthyMember(0), ...healthyMember(1), ...healthyMember(2), ...BACKUPS, [JOB]: steady(0) };

/** The healthy series, except those whose names contain `text`. */
const without = (text: string): Series =>
    Object.fromEntries(Object.entries(HEALTHY).filter(([name]) => !name.includes(text)));

interface Case {
    what: string;
    series: Series;
    /** The only alerts that fire, each with its severity. */
    fire?: string[];
    args?: EtcdClusterArgs;
    expiresInDays?: number;
    certificate?: string;
    /** Evaluates the rules every minute instead of every five, which is much slower. */
    everyMinute?: true;
}

/** A value that changes after one healthy hour. */
const from = (healthy: number, then: number) => `${steady(healthy, 60)} ${steady(then, MINUTES - 61)}`;

const CERT_MANAGER: EtcdClusterArgs = { tls: "cert-manager" };
const issued = (days: number, label = "namespace", time = "expiration") => ({
    [`certmanager_certificate_${time}_timestamp_seconds{name="db-tls", ${label}="data"}`]: steady(days * DAY),
});

const CONTINUOUS = { backup: { schedule: "0 * * * *", recoveryWindow: "7d", gcs: { bucket: "backups" } } };

function archive(changes: Series = {}): Series {
    const healthy = {
        lag_seconds: steady(3),
        verified_timestamp_seconds: growing(60),
        verify_interval_seconds: steady(900),
        last_gap_timestamp_seconds: steady(0),
    };
    const own = Object.entries({ ...healthy, ...changes }).map(([name, values]) => [
        backup(`etcd_archive_${name}`),
        values,
    ]);
    return { ...HEALTHY, ...Object.fromEntries(own) };
}

const CASES: Case[] = [
    { what: "the cluster is healthy", series: HEALTHY },
    {
        what: "the heap of a member stays above GOMEMLIMIT",
        series: { ...HEALTHY, [of(1, "go_memstats_heap_released_bytes")]: from(0.375 * 2 ** 30, 0.125 * 2 ** 30) },
        fire: ["EtcdMemoryHigh warning"],
    },
    {
        what: "a volume is nearly full",
        series: { ...HEALTHY, [volume("available", "db-2")]: from(25, 5) },
        fire: ["EtcdVolumeFillingUp critical", "EtcdVolumeFillingUp warning"],
    },
    {
        what: "the volume of another cluster is full",
        series: {
            ...HEALTHY,
            [volume("capacity", "db-other-0")]: steady(100),
            [volume("available", "db-other-0")]: steady(0),
        },
    },
    {
        what: "members were restarted one after the other, and the leader changed three times",
        everyMinute: true,
        series: {
            ...HEALTHY,
            [of(0, "up")]: `${steady(1, 200)} 0x3 ${steady(1, 36)}`,
            [of(1, "up")]: `${steady(1, 206)} 0x3 ${steady(1, 30)}`,
            [of(2, "up")]: `${steady(1, 212)} 0x3 ${steady(1, 24)}`,
            [peer(0, 1)]: `${steady(0, 205)} 0+600x4 ${steady(2400, 30)}`,
            [peer(0, 2)]: `${steady(0, 211)} 0+600x4 ${steady(2400, 24)}`,
            [of(0, "etcd_server_leader_changes_seen_total")]: `${steady(1, 226)} 2x3 3x3 4x6`,
        },
    },
    {
        what: "there is one member, and nobody writes",
        series: {
            ...Object.fromEntries(
                Object.entries(healthyMember(0)).map(([name, values]) => [
                    name,
                    name.includes("_bucket") ? steady(9) : values,
                ]),
            ),
            ...BACKUPS,
        },
    },
    {
        what: "a pod does not answer",
        series: { ...HEALTHY, [of(2, "up")]: from(1, 0) },
        fire: ["EtcdMemberDown warning"],
    },
    {
        what: "a pod has no address",
        series: { ...without('pod="db-1"'), [peer(0, 1)]: growing(600) },
        fire: ["EtcdMemberDown warning"],
    },
    {
        what: "a pod is crash-looping and answers now and then",
        everyMinute: true,
        series: {
            ...HEALTHY,
            [of(2, "up")]: Array<string>(MINUTES / 4)
                .fill("0 0 0 1")
                .join(" "),
            [peer(0, 2)]: growing(600),
        },
        fire: ["EtcdMemberDown warning"],
    },
    {
        what: "a partitioned member cannot reach its peers",
        series: {
            ...HEALTHY,
            [of(1, "etcd_server_has_leader")]: from(1, 0),
            [peer(1, 2)]: `${steady(0, 61)} ${growing(600, 170)}`,
        },
    },
    {
        what: "a new member has been joining for hours",
        series: { ...HEALTHY, [of(2, "etcd_server_is_learner")]: from(0, 1) },
        fire: ["EtcdLearnerWaits warning"],
    },
    {
        what: "the quorum is lost while a learner still reports its old leader",
        series: {
            ...HEALTHY,
            ...Object.fromEntries([0, 1].map((ordinal) => [of(ordinal, "etcd_server_has_leader"), from(1, 0)])),
            [of(2, "etcd_server_is_learner")]: from(0, 1),
        },
        fire: ["EtcdLearnerWaits warning", "EtcdNoLeader critical"],
    },
    {
        what: "no pod is Ready although the members report a leader",
        series: { ...HEALTHY, [REPLICAS]: steady(3), [READY]: from(3, 0) },
        fire: ["EtcdNoLeader critical"],
    },
    { what: "the cluster was scaled to 0", series: { ...HEALTHY, [REPLICAS]: from(3, 0), [READY]: from(3, 0) } },
    {
        what: "members answer and have no leader",
        series: {
            ...HEALTHY,
            ...Object.fromEntries([0, 1, 2].map((ordinal) => [of(ordinal, "etcd_server_has_leader"), from(1, 0)])),
        },
        fire: ["EtcdNoLeader critical"],
    },
    {
        what: "one member is cut off from the leader",
        series: { ...HEALTHY, [of(1, "etcd_server_has_leader")]: from(1, 0) },
    },
    {
        what: "no member answers",
        series: {
            ...BACKUPS,
            ...Object.fromEntries([0, 1, 2].map((ordinal) => [of(ordinal, "up"), from(1, 0)])),
        },
        fire: ["EtcdMemberDown warning", "EtcdNoLeader critical"],
    },
    {
        what: "one scrape of every member fails",
        everyMinute: true,
        series: {
            ...HEALTHY,
            ...Object.fromEntries(
                [0, 1, 2].flatMap((ordinal) => [
                    [of(ordinal, "up"), "1x100 0 1x138"],
                    [of(ordinal, "etcd_server_has_leader"), "1x100 stale 1x138"],
                ]),
            ),
        },
    },
    { what: "no member is scraped", series: BACKUPS, fire: ["EtcdNotWatched warning"] },
    {
        what: "the leader changes every other minute",
        series: { ...HEALTHY, [of(0, "etcd_server_leader_changes_seen_total")]: growing(0.5) },
        fire: ["EtcdLeaderChanges warning"],
    },
    {
        what: "a pod came back as another member",
        series: {
            ...HEALTHY,
            [identity(2, "id-2")]: `${steady(1, 100)} _x139`,
            [identity(2, "id-9", 9)]: "_x100 1x139",
        },
        fire: ["EtcdMemberReplaced warning"],
    },
    {
        what: "a pod came back as the same member, at another address",
        series: {
            ...HEALTHY,
            [identity(2, "id-2")]: `${steady(1, 100)} _x139`,
            [identity(2, "id-2", 9)]: "_x100 1x139",
        },
    },
    {
        what: "the user scaled down and up again",
        series: {
            ...HEALTHY,
            [REPLICAS]: `${steady(3, 100)} 2x9 3x130`,
            [identity(2, "id-2")]: `${steady(1, 100)} _x139`,
            [identity(2, "id-9", 9)]: "_x110 1x129",
        },
    },
    {
        what: "WAL fsync is slow on one member",
        series: { ...HEALTHY, ...latency(1, FSYNC, 1) },
        fire: ["EtcdSlowFsync warning"],
    },
    {
        what: "backend commits are slow on one member",
        series: { ...HEALTHY, ...latency(1, COMMIT, 0.5) },
        fire: ["EtcdSlowCommit warning"],
    },
    {
        what: "the network is slow",
        series: { ...HEALTHY, ...latency(1, ROUND_TRIP, 0.25, ', To="id-0"') },
        fire: ["EtcdSlowPeers warning"],
    },
    {
        what: "the database has filled up to 80 %",
        series: { ...HEALTHY, [of(2, "etcd_mvcc_db_total_size_in_bytes")]: from(100, 0.8 * QUOTA) },
        fire: ["EtcdQuotaLow warning"],
    },
    {
        what: "the database has filled up to 95 %",
        series: { ...HEALTHY, [of(2, "etcd_mvcc_db_total_size_in_bytes")]: from(100, 0.95 * QUOTA) },
        fire: ["EtcdQuotaLow critical", "EtcdQuotaLow warning"],
    },
    {
        what: "writes are refused",
        series: { ...HEALTHY, [handled(2, "KV", "ResourceExhausted")]: growing(1) },
        fire: ["EtcdNoSpace critical"],
    },
    {
        what: "a member's data differs",
        series: { ...HEALTHY, [corrupt(0)]: from(1, 0) },
        fire: ["EtcdCorrupt critical"],
    },
    {
        what: "a member is being defragmented for hours",
        series: { ...HEALTHY, [of(1, "etcd_disk_defrag_inflight")]: from(0, 1) },
        fire: ["EtcdDefragmentationStuck warning"],
    },
    {
        what: "a database is mostly empty for hours",
        series: {
            ...HEALTHY,
            [of(1, "etcd_mvcc_db_total_size_in_bytes")]: steady(200 * 2 ** 20),
            [of(1, "etcd_server_quota_backend_bytes")]: steady(2 ** 30),
            [of(1, "etcd_mvcc_db_total_size_in_use_in_bytes")]: steady(50 * 2 ** 20),
        },
        args: { defragmentation: "47 * * * *" },
        fire: ["EtcdDefragmentationOverdue warning"],
    },
    {
        what: "a database near its quota stays fragmented for hours",
        series: {
            ...HEALTHY,
            [of(1, "etcd_mvcc_db_total_size_in_bytes")]: steady(0.85 * QUOTA),
            [of(1, "etcd_mvcc_db_total_size_in_use_in_bytes")]: steady(0.6 * QUOTA),
        },
        args: { defragmentation: "47 * * * *" },
        fire: ["EtcdDefragmentationOverdue warning", "EtcdQuotaLow warning"],
    },
    { what: "a rollout gave up", series: { ...HEALTHY, [JOB]: from(0, 1) }, fire: ["EtcdRolloutHeld warning"] },
    {
        what: "an upgrade is incomplete and kube-state-metrics is missing",
        series: { ...without("kube_job_failed"), [version(0, "3.6.16")]: "_", [version(0, "3.7.3")]: steady(1) },
        fire: ["EtcdRolloutHeld warning"],
    },
    {
        what: "the certificate expires in 29 days",
        series: HEALTHY,
        expiresInDays: 29,
        fire: ["EtcdCertificateEnds warning"],
    },
    {
        what: "the certificate expires in 6 days",
        series: HEALTHY,
        expiresInDays: 6,
        fire: ["EtcdCertificateEnds critical", "EtcdCertificateEnds warning"],
    },
    ...[16, 14].map((expiresInDays) => ({
        what: `a certificate of 30 days expires in ${expiresInDays}`,
        series: HEALTHY,
        args: { tlsLifetime: "30d" },
        certificate: "the certificate of client orders",
        expiresInDays,
        fire: expiresInDays < 15 ? ["EtcdCertificateEnds warning"] : [],
    })),
    {
        what: "the previous copy of the CA has expired",
        series: HEALTHY,
        expiresInDays: -1,
        certificate: "the previous copy of the CA",
    },
    {
        what: "cert-manager does not renew a client's certificate in another namespace",
        series: {
            ...HEALTHY,
            ...issued(60),
            'certmanager_certificate_expiration_timestamp_seconds{name="db-client-a.tls", namespace="apps"}': steady(
                20 * DAY,
            ),
        },
        args: { ...CERT_MANAGER, tlsIssuer: "ClusterIssuer/ca", clients: { a: { admin: true, namespace: "apps" } } },
        fire: ["EtcdCertificateEnds warning"],
    },
    {
        what: "cert-manager renews in time",
        series: { ...HEALTHY, ...issued(60) },
        args: CERT_MANAGER,
    },
    {
        what: "a certificate lasts a month and cert-manager renews it in time",
        series: { ...HEALTHY, ...issued(12), ...issued(2, "namespace", "renewal") },
        args: CERT_MANAGER,
    },
    {
        what: "the renewal is hours overdue",
        series: { ...HEALTHY, ...issued(12), ...issued(0.01, "namespace", "renewal") },
        args: CERT_MANAGER,
        fire: ["EtcdCertificateEnds warning"],
    },
    ...[3, 6].map((overdue) => {
        const lastEvaluation = MINUTES - 5;
        const inMinutes = (minutes: number): number => ((lastEvaluation - overdue + minutes) * 60) / DAY;
        return {
            what: `cert-manager is ${overdue} minutes late with a certificate of one hour`,
            series: { ...HEALTHY, ...issued(inMinutes(20)), ...issued(inMinutes(0), "namespace", "renewal") },
            args: { ...CERT_MANAGER, tlsLifetime: "1h" },
            fire: overdue > 5 ? ["EtcdCertificateEnds critical", "EtcdCertificateEnds warning"] : [],
        };
    }),
    {
        what: "cert-manager does not renew during a migration to another mode",
        series: { ...HEALTHY, ...issued(29) },
        args: { tls: "secret", tlsSecret: "a", tlsMigration: { stage: "prepare", from: "cert-manager" } },
        fire: ["EtcdCertificateEnds warning"],
    },
    {
        what: "cert-manager does not renew",
        series: { ...HEALTHY, ...issued(29) },
        args: CERT_MANAGER,
        fire: ["EtcdCertificateEnds warning"],
    },
    {
        what: "cert-manager does not renew, and Prometheus has renamed its labels",
        series: { ...HEALTHY, ...issued(1, "exported_namespace") },
        args: CERT_MANAGER,
        fire: ["EtcdCertificateEnds critical", "EtcdCertificateEnds warning"],
    },
    {
        what: "no backup has succeeded for hours",
        series: { ...HEALTHY, [backup("etcd_backup_last_success_timestamp_seconds")]: steady(60) },
        fire: ["EtcdBackupStale warning", "EtcdBackupFailed warning"],
    },
    {
        what: "the first backup is not due yet",
        series: {
            ...HEALTHY,
            [backup("etcd_backup_last_success_timestamp_seconds")]: steady(0),
            [backup("etcd_backup_last_failure_timestamp_seconds")]: steady(0),
            [backup("process_start_time_seconds")]: steady(2 * 3600),
        },
    },
    {
        what: "the last backups failed",
        series: { ...HEALTHY, [backup("etcd_backup_last_failure_timestamp_seconds")]: from(0, 11_000) },
        fire: ["EtcdBackupFailed warning"],
    },
    { what: "the backup metrics are missing", series: without("etcd_backup"), fire: ["EtcdBackupNotWatched warning"] },
    { what: "backups are disabled", series: without("etcd_backup"), args: { backup: undefined } },
    { what: "the archive is healthy", series: archive(), args: CONTINUOUS },
    {
        what: "the archive lags",
        series: archive({ lag_seconds: growing(60) }),
        args: CONTINUOUS,
        fire: ["EtcdArchiveBehind warning"],
    },
    { what: "the archiver is not running", series: HEALTHY, args: CONTINUOUS, fire: ["EtcdArchiveBehind warning"] },
    {
        what: "the archive was never verified",
        series: archive({ verified_timestamp_seconds: steady(0) }),
        args: CONTINUOUS,
        fire: ["EtcdArchiveUnverified warning"],
    },
    {
        what: "the archive has just had a gap",
        series: archive({ last_gap_timestamp_seconds: from(0, 14_000) }),
        args: CONTINUOUS,
        fire: ["EtcdArchiveGap warning"],
    },
];

describe("alerts", () => {
    let promtool: string;
    let directory: string;

    before(async function () {
        // promtool may need to be installed first.
        this.timeout(600_000);
        ({ promtool } = (await resolveTools(["promtool"])) as { promtool: string });
    });
    beforeEach(() => (directory = fs.mkdtempSync(path.join(os.tmpdir(), "etcd-alerts-"))));
    afterEach(() => fs.rmSync(directory, { recursive: true, force: true }));

    const write = (name: string, content: object) =>
        fs.writeFileSync(path.join(directory, name), JSON.stringify(content));
    const run = (...args: string[]) => {
        const { status, stdout, stderr } = spawnSync(promtool, args, { cwd: directory, encoding: "utf8" });
        assert.equal(status, 0, `${stdout}\n${stderr}`);
    };

    for (const { what, series, fire = [], args = {}, expiresInDays, certificate, everyMinute } of CASES) {
        it(`${fire.length === 0 ? "are silent" : `fire ${fire.join(", ")}`} when ${what}`, () => {
            write("rules.yaml", rulesOf(args, expiresInDays, certificate));
            write("test.yaml", {
                rule_files: ["rules.yaml"],
                evaluation_interval: everyMinute ? "1m" : "5m",
                tests: [
                    {
                        interval: "1m",
                        input_series: Object.entries(series).map(([name, values]) => ({ series: name, values })),
                        promql_expr_test: [
                            {
                                // Includes alerts that have resolved since.
                                expr: `max by (alertname, severity) (max_over_time(ALERTS{alertstate="firing", namespace="data", job="db"}[${MINUTES}m]))`,
                                eval_time: `${MINUTES - 1}m`,
                                exp_samples: fire.map((text) => {
                                    const [alertname, severity] = text.split(" ");
                                    return { labels: `{alertname="${alertname}", severity="${severity}"}`, value: 1 };
                                }),
                            },
                        ],
                    },
                ],
            });
            run("test", "rules", "test.yaml");
        });
    }

    it("end with a command that selects their cluster", () => {
        const { rules } = rulesOf({}).groups[0]!;
        const commandOf = (name: string) =>
            rules.find(({ alert }) => alert === name)!.annotations.description!.split(" Run: ")[1];
        assert.equal(commandOf("EtcdNoLeader"), "etcd-cluster doctor -n data --name db");
        assert.equal(commandOf("EtcdQuotaLow"), "etcd-cluster reclaim -n data --name db");
        assert.equal(commandOf("EtcdBackupStale"), "etcd-cluster backup now -n data --name db");
        assert.equal(commandOf("EtcdMemoryHigh"), undefined);
    });

    it("are all covered by these cases, and pass promtool check", () => {
        const seen = new Set(CASES.flatMap(({ fire = [] }) => fire));
        for (const args of [
            { defragmentation: "@hourly" },
            CERT_MANAGER,
            CONTINUOUS,
            { tls: "off" as const, backup: undefined },
        ]) {
            write("rules.yaml", rulesOf(args));
            run("check", "rules", "rules.yaml");
            for (const { alert, labels } of rulesOf(args).groups.flatMap(({ rules }) => rules)) {
                assert.ok(seen.has(`${alert} ${labels.severity}`), alert);
            }
        }
    });
});
