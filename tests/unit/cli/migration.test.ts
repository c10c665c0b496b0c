// The decisions of `migrate from`, and how the other commands see a join. tests/e2e/migration runs them on a cluster.
import assert from "node:assert/strict";

import { quorumSurvives } from "../../../cli/cluster/evidence";
import { directUrl, isOwnMember } from "../../../cli/cluster/old-members";
import { buildStatus } from "../../../cli/features/status/status";
import { diagnose } from "../../../cli/diagnosis/diagnose";
import { sourceName } from "../../../cli/features/migrate/chart/command";
import { compareKeys } from "../../../cli/features/migrate/chart/differences";
import type { Source } from "../../../cli/features/migrate/chart/source";
import { trafficBetween } from "../../../cli/features/migrate/chart/traffic";
import { planMigration } from "../../../cli/features/migrate/chart/plan";
import { cluster, member, view } from "../../support/unit/cli-view";

const HOST = "etcd-0.etcd-headless.shop.svc.cluster.local";
const listed = (scheme = "http") => ({
    name: "etcd-0",
    isLearner: false,
    peerUrls: [`${scheme}://${HOST}:2380`],
    clientUrls: ["http://etcd.shop.svc.cluster.local:2379", `http://${HOST}:2379`],
});

function source(changes: Partial<Source> = {}, container = {}, spec = {}): Source {
    const template = { spec: { containers: [{ name: "etcd", ...container }] } };
    return {
        statefulSet: {
            metadata: { namespace: "shop", name: "etcd" },
            spec: { replicas: 1, selector: {}, template, ...spec },
        },
        cluster,
        pods: [0, 1, 2].map(() => ({ status: { conditions: [{ type: "Ready", status: "True" }] } })),
        down: [],
        claim: { spec: { resources: { requests: { storage: "1Gi" } } } },
        hasArguments: false,
        password: "old-secret",
        members: [listed()],
        versions: ["3.6.4"],
        clusterIds: ["c1"],
        hasAuth: true,
        hasAlarm: false,
        quota: 2 ** 31,
        dbSize: 1e8,
        ...changes,
        variables: {
            ETCD_LISTEN_CLIENT_URLS: "http://0.0.0.0:2379",
            ETCD_AUTH_TOKEN: "jwt,ttl=10m",
            ...changes.variables,
        },
    };
}

const derived = (variables = {}, own = {}) => Object.fromEntries(planMigration(source({ variables }), own).changes);

describe("the plan of migrate from", () => {
    it("joins from 3.5.20 on, and copies earlier patches and any source with TLS", () => {
        const methods = ["3.5.9", "3.5.19", "3.5.20", "3.6.0"].map(
            (version) => planMigration(source({ versions: [version] }), {}).method,
        );
        assert.deepEqual(methods, ["copy", "copy", "join", "join"]);
        assert.deepEqual(planMigration(source({ members: [listed("https")] }), {}).risks, ["outage"]);
    });

    it("keeps the quota, on a volume that holds it", () => {
        assert.deepEqual([derived().quotaBackendBytes, derived().storageSize], ["2Gi", "4608Mi"]);
    });

    it("never keeps less history", () => {
        const periods = ["0", "1", "90s", "1h30m", "200"].map(
            (each) => derived({ ETCD_AUTO_COMPACTION_RETENTION: each }).autoCompaction,
        );
        assert.deepEqual(periods, ["off", "1h", "5m", "90m", "off"]);
        const byRevision = { ETCD_AUTO_COMPACTION_MODE: "revision", ETCD_AUTO_COMPACTION_RETENTION: "1000" };
        assert.equal(derived(byRevision).autoCompaction, "1000 revisions");
    });

    it("leaves the user's settings alone, however they are spelled", () => {
        const own = {
            replicas: "5",
            authTokenType: " JWT",
            version: "v3.6.19",
            tls: "false",
            etcdFlags: '{"--max_txn_ops":"999"}',
        };
        const changes = derived({ ETCD_MAX_TXN_OPS: "256", ETCD_LOG_LEVEL: "warn" }, own);
        assert.deepEqual(
            Object.keys(changes).filter((key) => key.split("[")[0]! in own),
            ['etcdFlags["log-level"]'],
        );
    });

    it("names the variables that it drops, and shows no secret", () => {
        const variables = {
            ETCD_ROOT_PASSWORD: "old-secret",
            ETCD_API_KEY: "old-secret",
            ETCD_PORT_2379_TCP: "tcp://x",
        };
        const plan = planMigration(source({ variables }), {});
        assert.deepEqual(
            plan.notCarriedOver.filter((item) => item.includes("variable")),
            ["the variable ETCD_API_KEY"],
        );
        assert.doesNotMatch(JSON.stringify(plan), /old-secret/);
    });

    it("refuses all settings that endanger a join at once, and takes them for a copy", () => {
        const own = {
            version: "3.7.5",
            authTokenType: "simple",
            quotaBackendBytes: "100 Mi",
            rootPassword: "new-secret",
        };
        assert.throws(
            () => derived({}, own),
            /set quotaBackendBytes 191Mi[^]*rm version[^]*rm authTokenType[^]*rm rootPassword/,
        );
        assert.equal(planMigration(source({ versions: ["3.5.14"] }), own).copiesPassword, false);
    });

    it("refuses a source that it does not understand, or would harm", () => {
        const cases: [Source, RegExp][] = [
            [source({ hasArguments: true }), /configuration file/],
            [source({ isFrozen: true }), /A copy has stopped its writes/],
            [source({ versions: ["3.5.9"] }, { startupProbe: { exec: {} } }), /startupProbe.enabled/],
            [
                source(
                    { versions: ["3.5.9"] },
                    { env: [{ name: "ETCD_DISASTER_RECOVERY", value: "yes" }] },
                    { replicas: 3 },
                ),
                /disasterRecovery.enabled/,
            ],
            [source({ hasAlarm: true }), /has an alarm/],
            [source({ versions: ["3.5.21", "3.6.4"] }), /must run one of/],
            [source({ clusterIds: ["a", "b"] }), /different clusters/],
            [source({}, {}, { replicas: 2 }), /are not its pods/],
            [
                source({}, {}, { persistentVolumeClaimRetentionPolicy: { whenScaled: "Delete" } }),
                /kubectl .* patch statefulset .*"whenScaled":"Retain"/,
            ],
            [
                source({ versions: ["3.5.9"] }, { livenessProbe: { httpGet: { path: "/health" } } }),
                /livenessProbe.enabled/,
            ],
        ];
        cases.forEach(([each, reason]) => assert.throws(() => planMigration(each, {}), reason));
    });

    it("takes the source's name as kubectl prints it", () => {
        for (const text of ["shop/etcd", " Shop/etcd/", "shop/statefulset.apps/etcd"]) {
            assert.deepEqual(sourceName(text), { namespace: "shop", name: "etcd" });
        }
        assert.throws(() => sourceName("etcd"), /NAMESPACE.STATEFULSET/);
    });
});

describe("the comparison of a copy with its source", () => {
    async function* keys(revisions: Record<string, number>) {
        for (const [key, revision] of Object.entries(revisions)) {
            yield { key: Buffer.from(key), modRevision: String(revision), value: Buffer.alloc(0), lease: "0" };
        }
        return undefined;
    }

    it("tells on which side each key has changed", async () => {
        const old = keys({ a: 1, c: 3, d: 11, e: 12, f: 6, h: 8 });
        const { equal, ...lists } = await compareKeys(old, keys({ a: 1, b: 2, e: 5, f: 99, h: 7, z: 99 }), 10);
        const names = Object.fromEntries(
            Object.entries(lists).map(([kind, list]) => [kind, list.map(({ key }) => key).join()]),
        );
        assert.deepEqual(
            { equal, ...names },
            { equal: 1, deletedOnOld: "b", deletedOnNew: "c", writtenOnOld: "d,e,h", writtenOnNew: "f,z" },
        );
    });
});

describe("the requests that an old member gets", () => {
    const requests = (counts: Record<string, number>) => {
        const lines = Object.entries(counts).map(
            ([method, n]) => `grpc_server_msg_received_total{grpc_method="${method}",grpc_type="unary"} ${n}`,
        );
        return trafficBetween("", lines.join("\n")).requests;
    };

    it("do not include the chart's health checks", () => {
        assert.equal(requests({ Range: 3, Alarm: 2, Authenticate: 3 }), 0);
        assert.equal(requests({ Range: 7, Alarm: 2, LeaseKeepAlive: 1, Put: 2 }), 8);
    });
});

describe("a cluster during a join", () => {
    function joined(serves: boolean) {
        const own = view([member(0), member(1)]);
        const metrics = serves ? { ...member(0).report!.metrics!, id: "f0" } : undefined;
        const old = { ...listed(), id: "f0", url: directUrl(listed()), hasQuorum: serves, metrics };
        return { ...own, oldMembers: [old], membership: { alarms: [], members: [...own.membership!.members, old] } };
    }

    it("asks an old member at its own address", () => {
        assert.equal(directUrl(listed()), `http://${HOST}:2379`);
        const hosts = ["db-0.db.infra", "db-0.infra", "db-0.db.shop", "db-0.db-headless.infra"];
        assert.deepEqual(
            hosts.map((host) => isOwnMember(cluster, { peerUrls: [`http://${host}.svc.cluster.local:2380`] })),
            [true, true, false, false],
        );
    });

    it("counts an old member's vote only while it serves", () => {
        const facts = (serves: boolean) => [
            buildStatus(joined(serves)).members.at(-1)!.health,
            quorumSurvives(joined(serves), member(0)),
            diagnose(joined(serves), [])[0]?.id,
        ];
        assert.deepEqual(facts(true), ["healthy", true, undefined]);
        assert.deepEqual(facts(false), ["unreachable", false, "old-member-down"]);
    });
});

describe("a refused setting", () => {
    it("is removed from the migration's stack, not from the selected one", () =>
        assert.throws(
            () => planMigration(source({}), { tls: "generated" }, { name: "db", stackFlag: " --stack new" }),
            /pulumi config rm tls --stack new/,
        ));
});
