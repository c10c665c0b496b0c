// Each alert fires when it should, and none does while all is well: judged by Prometheus' own promtool. What etcd's metrics are called is
// seen on a real cluster (tests/e2e/drills/monitoring.test.ts).
import assert from "assert";
import { spawnSync } from "child_process";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import type { EtcdClusterArgs } from "../../../components";
import { prometheusRule } from "../../../components/etcd-cluster/monitoring/prometheus";
import { resolve } from "../../../components/etcd-cluster/config/options";
import { systemTools } from "../../../tools/toolchain/packages";

const ARGS: EtcdClusterArgs = {
    name: "db",
    namespace: "data",
    monitoring: { enabled: true, documents: "https://git.example.org/etcd" },
    monitoringNamespace: "monitoring",
    backup: { schedule: "0 * * * *", volume: "backups" },
};

/** Minutes that each case lasts; there is one sample a minute. */
const MINUTES = 240;
const DAY = 24 * 60 * 60;

/** What Prometheus read, by series: its values in promtool's short form. */
type Series = Record<string, string>;

interface Rule {
    alert: string;
    labels: Record<string, string>;
    annotations: Record<string, string>;
}
interface Rules {
    groups: { rules: Rule[] }[];
}

const rulesOf = (args: EtcdClusterArgs, endsInDays = 60) =>
    prometheusRule(resolve({ ...ARGS, ...args }), new Date(endsInDays * DAY * 1000).toISOString()).spec as Rules;

const steady = (value: number, minutes = MINUTES) => `${value}x${minutes}`;
const growing = (by: number, minutes = MINUTES) => `0+${by}x${minutes}`;

const member = (ordinal: number, address = ordinal) =>
    `namespace="data", job="db", pod="db-${ordinal}", instance="10.0.0.${address}:2381", container="etcd"`;
const of = (ordinal: number, metric: string, more = "") => `${metric}{${member(ordinal)}${more}}`;

const BUCKETS = [0.128, 0.256, 0.512];

/** A histogram in which everything took just below so many seconds. */
function took(ordinal: number, histogram: string, seconds: number, more = ""): Series {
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

const ofMember = (ordinal: number): Series => ({
    [of(ordinal, "up")]: steady(1),
    [identity(ordinal, `id-${ordinal}`)]: steady(1),
    [of(ordinal, "etcd_server_has_leader")]: steady(1),
    [of(ordinal, "etcd_server_is_learner")]: steady(0),
    [of(ordinal, "etcd_server_leader_changes_seen_total")]: steady(1),
    [of(ordinal, "etcd_mvcc_db_total_size_in_bytes")]: steady(0.7 * QUOTA),
    [of(ordinal, "etcd_server_quota_backend_bytes")]: steady(QUOTA),
    [of(ordinal, "etcd_disk_defrag_inflight")]: steady(0),
    [corrupt(ordinal)]: steady(1),
    [of(ordinal, "go_memstats_sys_bytes")]: steady(2 ** 30),
    [of(ordinal, "go_memstats_heap_released_bytes")]: steady(0.25 * 2 ** 30),
    [volume("capacity", `db-${ordinal}`)]: steady(100),
    [volume("available", `db-${ordinal}`)]: steady(25),
    [version(ordinal, "3.6.16")]: steady(1),
    [handled(ordinal, "KV", "ResourceExhausted")]: steady(0),
    // An ended watch counts as a failed call, and is none.
    [handled(ordinal, "Watch", "Unavailable")]: growing(60),
    ...took(ordinal, FSYNC, 0.25),
    ...took(ordinal, COMMIT, 0.12),
    ...took(ordinal, ROUND_TRIP, 0.12, ', To="id-0"'),
    [peer(ordinal, (ordinal + 1) % 3)]: steady(0),
});

/** One backup an hour, and a try now and then that fails. */
const BACKUPS: Series = {
    [backup("etcd_backup_schedule_seconds")]: steady(3600),
    [backup("process_start_time_seconds")]: steady(1),
    [backup("etcd_backup_last_success_timestamp_seconds")]: "0x59 3600x59 7200x59 10800x62",
    [backup("etcd_backup_last_failure_timestamp_seconds")]: "0x119 7000x120",
};

const WELL: Series = { ...ofMember(0), ...ofMember(1), ...ofMember(2), ...BACKUPS, [JOB]: steady(0) };

/** Without what the series' names contain. */
const without = (text: string): Series =>
    Object.fromEntries(Object.entries(WELL).filter(([name]) => !name.includes(text)));

interface Case {
    what: string;
    series: Series;
    /** Alerts that fire in the end, with their severity; no others do. */
    fire?: string[];
    args?: EtcdClusterArgs;
    endsInDays?: number;
    /** Whether the alerts are looked at each minute; else every five, which is much cheaper. */
    closely?: true;
}

/** After an hour in which all was well. */
const from = (well: number, then: number) => `${steady(well, 60)} ${steady(then, MINUTES - 61)}`;

const CERT_MANAGER: EtcdClusterArgs = { tls: "cert-manager" };
const issued = (days: number, label = "namespace", time = "expiration") => ({
    [`certmanager_certificate_${time}_timestamp_seconds{name="db-tls", ${label}="data"}`]: steady(days * DAY),
});

const CASES: Case[] = [
    { what: "all is well", series: WELL },
    {
        what: "the heap of a member stays above GOMEMLIMIT",
        series: { ...WELL, [of(1, "go_memstats_heap_released_bytes")]: from(0.25 * 2 ** 30, 0.125 * 2 ** 30) },
        fire: ["EtcdMemoryHigh warning"],
    },
    {
        what: "a volume is nearly full",
        series: { ...WELL, [volume("available", "db-2")]: from(25, 5) },
        fire: ["EtcdVolumeFillingUp critical", "EtcdVolumeFillingUp warning"],
    },
    {
        what: "the volume of another cluster is full",
        series: {
            ...WELL,
            [volume("capacity", "db-other-0")]: steady(100),
            [volume("available", "db-other-0")]: steady(0),
        },
    },
    {
        what: "members were restarted one after the other, and the leader changed three times",
        closely: true,
        series: {
            ...WELL,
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
                Object.entries(ofMember(0)).map(([name, values]) => [
                    name,
                    name.includes("_bucket") ? steady(9) : values,
                ]),
            ),
            ...BACKUPS,
        },
    },
    { what: "a pod does not answer", series: { ...WELL, [of(2, "up")]: from(1, 0) }, fire: ["EtcdMemberDown warning"] },
    {
        what: "a pod has no address",
        series: { ...without('pod="db-1"'), [peer(0, 1)]: growing(600) },
        fire: ["EtcdMemberDown warning"],
    },
    {
        what: "a pod crashes again and again, and answers now and then",
        closely: true,
        series: {
            ...WELL,
            [of(2, "up")]: Array<string>(MINUTES / 4)
                .fill("0 0 0 1")
                .join(" "),
            [peer(0, 2)]: growing(600),
        },
        fire: ["EtcdMemberDown warning"],
    },
    {
        what: "a member is cut off from the others, and finds all of them away",
        series: {
            ...WELL,
            [of(1, "etcd_server_has_leader")]: from(1, 0),
            [peer(1, 2)]: `${steady(0, 61)} ${growing(600, 170)}`,
        },
    },
    {
        what: "a new member has been joining for hours",
        series: { ...WELL, [of(2, "etcd_server_is_learner")]: from(0, 1) },
        fire: ["EtcdLearnerWaits warning"],
    },
    {
        what: "the quorum is gone while a new member joins, which still names the leader that it had",
        series: {
            ...WELL,
            ...Object.fromEntries([0, 1].map((ordinal) => [of(ordinal, "etcd_server_has_leader"), from(1, 0)])),
            [of(2, "etcd_server_is_learner")]: from(0, 1),
        },
        fire: ["EtcdLearnerWaits warning", "EtcdNoLeader critical"],
    },
    {
        what: "no pod is Ready, though a leader was told",
        series: { ...WELL, [REPLICAS]: steady(3), [READY]: from(3, 0) },
        fire: ["EtcdNoLeader critical"],
    },
    { what: "it was scaled to 0 on purpose", series: { ...WELL, [REPLICAS]: from(3, 0), [READY]: from(3, 0) } },
    {
        what: "members answer and have no leader",
        series: {
            ...WELL,
            ...Object.fromEntries([0, 1, 2].map((ordinal) => [of(ordinal, "etcd_server_has_leader"), from(1, 0)])),
        },
        fire: ["EtcdNoLeader critical"],
    },
    {
        what: "one is cut off from the leader that the others have",
        series: { ...WELL, [of(1, "etcd_server_has_leader")]: from(1, 0) },
    },
    {
        what: "no member answers",
        series: {
            ...BACKUPS,
            ...Object.fromEntries([0, 1, 2].map((ordinal) => [of(ordinal, "up"), from(1, 0)])),
        },
        fire: ["EtcdMemberDown warning", "EtcdNoLeader critical"],
    },
    { what: "nobody is read", series: BACKUPS, fire: ["EtcdNotWatched warning"] },
    {
        what: "the leader changes every other minute",
        series: { ...WELL, [of(0, "etcd_server_leader_changes_seen_total")]: growing(0.5) },
        fire: ["EtcdLeaderChanges warning"],
    },
    {
        what: "a pod came back as another member",
        series: { ...WELL, [identity(2, "id-2")]: `${steady(1, 100)} _x139`, [identity(2, "id-9", 9)]: "_x100 1x139" },
        fire: ["EtcdMemberReplaced warning"],
    },
    {
        what: "a pod came back as the same member, at another address",
        series: { ...WELL, [identity(2, "id-2")]: `${steady(1, 100)} _x139`, [identity(2, "id-2", 9)]: "_x100 1x139" },
    },
    {
        what: "a member left, and its ordinal came back, by somebody's wish",
        series: {
            ...WELL,
            [REPLICAS]: `${steady(3, 100)} 2x9 3x130`,
            [identity(2, "id-2")]: `${steady(1, 100)} _x139`,
            [identity(2, "id-9", 9)]: "_x110 1x129",
        },
    },
    {
        what: "the log is slow on one disk",
        series: { ...WELL, ...took(1, FSYNC, 1) },
        fire: ["EtcdSlowFsync warning"],
    },
    {
        what: "the database is slow on one disk",
        series: { ...WELL, ...took(1, COMMIT, 0.5) },
        fire: ["EtcdSlowCommit warning"],
    },
    {
        what: "the network is slow",
        series: { ...WELL, ...took(1, ROUND_TRIP, 0.25, ', To="id-0"') },
        fire: ["EtcdSlowPeers warning"],
    },
    {
        what: "the database has filled up to 80 %",
        series: { ...WELL, [of(2, "etcd_mvcc_db_total_size_in_bytes")]: from(100, 0.8 * QUOTA) },
        fire: ["EtcdQuotaLow warning"],
    },
    {
        what: "the database has filled up to 95 %",
        series: { ...WELL, [of(2, "etcd_mvcc_db_total_size_in_bytes")]: from(100, 0.95 * QUOTA) },
        fire: ["EtcdQuotaLow critical", "EtcdQuotaLow warning"],
    },
    {
        what: "writes are refused",
        series: { ...WELL, [handled(2, "KV", "ResourceExhausted")]: growing(1) },
        fire: ["EtcdNoSpace critical"],
    },
    {
        what: "data differs",
        series: { ...WELL, [corrupt(0)]: from(1, 0) },
        fire: ["EtcdCorrupt critical"],
    },
    {
        what: "a member is being defragmented for hours",
        series: { ...WELL, [of(1, "etcd_disk_defrag_inflight")]: from(0, 1) },
        fire: ["EtcdDefragmentationStuck warning"],
    },
    {
        what: "a database is mostly empty for hours",
        series: {
            ...WELL,
            [of(1, "etcd_mvcc_db_total_size_in_bytes")]: steady(200 * 2 ** 20),
            [of(1, "etcd_server_quota_backend_bytes")]: steady(2 ** 30),
            [of(1, "etcd_mvcc_db_total_size_in_use_in_bytes")]: steady(50 * 2 ** 20),
        },
        args: { defragmentation: "47 * * * *" },
        fire: ["EtcdDefragmentationOverdue warning"],
    },
    {
        what: "a database near its quota could be smaller, for hours",
        series: {
            ...WELL,
            [of(1, "etcd_mvcc_db_total_size_in_bytes")]: steady(0.85 * QUOTA),
            [of(1, "etcd_mvcc_db_total_size_in_use_in_bytes")]: steady(0.6 * QUOTA),
        },
        args: { defragmentation: "47 * * * *" },
        fire: ["EtcdDefragmentationOverdue warning", "EtcdQuotaLow warning"],
    },
    { what: "a rollout gave up", series: { ...WELL, [JOB]: from(0, 1) }, fire: ["EtcdRolloutHeld warning"] },
    {
        what: "an upgrade went half way, and there is no kube-state-metrics",
        series: { ...without("kube_job_failed"), [version(0, "3.6.16")]: "_", [version(0, "3.7.3")]: steady(1) },
        fire: ["EtcdRolloutHeld warning"],
    },
    { what: "the certificate ends in 29 days", series: WELL, endsInDays: 29, fire: ["EtcdCertificateEnds warning"] },
    {
        what: "the certificate ends in 6 days",
        series: WELL,
        endsInDays: 6,
        fire: ["EtcdCertificateEnds critical", "EtcdCertificateEnds warning"],
    },
    { what: "cert-manager renews in time", series: { ...WELL, ...issued(60) }, args: CERT_MANAGER, endsInDays: 1 },
    {
        what: "an issuer gives a month, and cert-manager renews in time",
        series: { ...WELL, ...issued(12), ...issued(2, "namespace", "renewal") },
        args: CERT_MANAGER,
    },
    {
        what: "the time to renew is over for hours",
        series: { ...WELL, ...issued(12), ...issued(0.01, "namespace", "renewal") },
        args: CERT_MANAGER,
        fire: ["EtcdCertificateEnds warning"],
    },
    {
        what: "cert-manager does not renew",
        series: { ...WELL, ...issued(29) },
        args: CERT_MANAGER,
        fire: ["EtcdCertificateEnds warning"],
    },
    {
        what: "cert-manager does not renew, and Prometheus has renamed its labels",
        series: { ...WELL, ...issued(1, "exported_namespace") },
        args: CERT_MANAGER,
        fire: ["EtcdCertificateEnds critical", "EtcdCertificateEnds warning"],
    },
    {
        what: "no backup has been made for hours",
        series: { ...WELL, [backup("etcd_backup_last_success_timestamp_seconds")]: steady(60) },
        fire: ["EtcdBackupStale warning", "EtcdBackupFailed warning"],
    },
    {
        what: "the first backup is yet to come",
        series: {
            ...WELL,
            [backup("etcd_backup_last_success_timestamp_seconds")]: steady(0),
            [backup("etcd_backup_last_failure_timestamp_seconds")]: steady(0),
            [backup("process_start_time_seconds")]: steady(2 * 3600),
        },
    },
    {
        what: "the last backups failed",
        series: { ...WELL, [backup("etcd_backup_last_failure_timestamp_seconds")]: from(0, 11_000) },
        fire: ["EtcdBackupFailed warning"],
    },
    { what: "nothing tells of backups", series: without("etcd_backup"), fire: ["EtcdBackupNotWatched warning"] },
    { what: "there are no backups, and none are wanted", series: without("etcd_backup"), args: { backup: undefined } },
];

describe("alerts", () => {
    let promtool: string;
    let folder: string;

    before(async function () {
        // It may have to be installed.
        this.timeout(600_000);
        ({ promtool } = (await systemTools(["promtool"])) as { promtool: string });
    });
    beforeEach(() => (folder = fs.mkdtempSync(path.join(os.tmpdir(), "etcd-alerts-"))));
    afterEach(() => fs.rmSync(folder, { recursive: true, force: true }));

    const write = (name: string, content: object) => fs.writeFileSync(path.join(folder, name), JSON.stringify(content));
    const run = (...args: string[]) => {
        const { status, stdout, stderr } = spawnSync(promtool, args, { cwd: folder, encoding: "utf8" });
        assert.equal(status, 0, `${stdout}\n${stderr}`);
    };

    for (const { what, series, fire = [], args = {}, endsInDays, closely } of CASES) {
        it(`${fire.length === 0 ? "are silent" : `say ${fire.join(", ")}`} when ${what}`, () => {
            write("rules.yaml", rulesOf(args, endsInDays));
            write("test.yaml", {
                rule_files: ["rules.yaml"],
                evaluation_interval: closely ? "1m" : "5m",
                tests: [
                    {
                        interval: "1m",
                        input_series: Object.entries(series).map(([name, values]) => ({ series: name, values })),
                        promql_expr_test: [
                            {
                                // Also those that are over.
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

    it("are all among these cases, and Prometheus takes their texts", () => {
        const seen = new Set(CASES.flatMap(({ fire = [] }) => fire));
        for (const args of [{ defragmentation: "@hourly" }, CERT_MANAGER, { tls: "off" as const, backup: undefined }]) {
            write("rules.yaml", rulesOf(args));
            run("check", "rules", "rules.yaml");
            for (const { alert, labels } of rulesOf(args).groups.flatMap(({ rules }) => rules)) {
                assert.ok(seen.has(`${alert} ${labels.severity}`), alert);
            }
        }
    });
});
