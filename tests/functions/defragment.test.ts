// Which database is defragmented next, and when none is, given simulated metrics and member lists.
import assert from "node:assert/strict";

import { learner, Shell, voter } from "../support/shell/functions";

const MB = 2 ** 20;

/** A line of the `databases` file. */
interface Database {
    role?: "leader" | "follower";
    total?: number;
    used?: number;
    quota?: number;
    applied?: number;
    sending?: number;
}

const row = (
    { role = "follower", total = 10 * MB, used = total, quota = 2048 * MB, applied = 5000, sending = 0 }: Database,
    ordinal: number,
) => [ordinal, role, total, used, quota, applied, sending].join(" ");

function shellWith(databases: Database[]): Shell {
    return new Shell(["defrag/defragment"]).has("state/databases", databases.map(row).join("\n"));
}

const LEADER: Database = { role: "leader" };
const VOTERS = [voter(0), voter(1), voter(2)];

describe("the next database to defragment", () => {
    const next = (databases: Database[], space = 0, full = "") =>
        shellWith(databases)
            .with({ SPACE_BYTES: String(space), FULL: full })
            .run('if databases_next_candidate; then echo "$CANDIDATE $ROLE"; else echo none; fi')
            .out.join();

    it("is large and fragmented, or near its quota with space to gain", () => {
        const alone = (database: Database) => next([{ ...LEADER, ...database }]) !== "none";
        for (const [database, qualifies] of [
            [{ total: 100 * MB, used: 55 * MB }, true],
            [{ total: 99 * MB, used: 10 * MB }, false],
            [{ total: 1000 * MB, used: 560 * MB }, false],
            [{ total: 200 * MB, used: 170 * MB, quota: 250 * MB }, true],
            [{ total: 199 * MB, used: 170 * MB, quota: 250 * MB }, false],
            [{ total: 250 * MB, used: 226 * MB, quota: 250 * MB }, false],
            [{ total: 3000 * MB, used: 1000 * MB, quota: 4096 * MB }, true],
        ] as const) {
            assert.equal(alone(database), qualifies, JSON.stringify(database));
        }
    });

    it("is a follower's, highest ordinal first, and the leader's last", () => {
        const empty = { total: 200 * MB, used: MB };
        assert.equal(next([empty, { ...empty, ...LEADER }, empty]), "2 follower");
        assert.equal(next([empty, { ...empty, ...LEADER }, {}]), "0 follower");
        assert.equal(next([{}, { ...empty, ...LEADER }, {}]), "1 leader");
        assert.equal(next([{}, LEADER, {}]), "none");
    });

    it("may be any that was just compacted, whatever its metrics report", () => {
        assert.equal(next([{}, LEADER, {}], 0, " 0 1 "), "0 follower");
        assert.equal(next([{}, LEADER, {}], 0, " 1 "), "1 leader");
    });

    it("needs free space on its volume for a second copy", () => {
        const database = { ...LEADER, total: 400 * MB, used: 112 * MB };
        assert.equal(next([database], 512 * MB), "0 leader");
        assert.equal(next([database], 511 * MB), "none");
    });
});

describe("a persistent alarm NOSPACE", () => {
    const disarm = (database: Database) =>
        shellWith([{ ...LEADER, quota: 600 * MB, total: 590 * MB, ...database }])
            .run('fail_run() { echo "$1: $2"; exit; }\nquery_etcd() { :; }\ndisarm_alarm')
            .out.join();

    it("is attributed either to live data or to a volume too small for defragmentation", () => {
        assert.match(disarm({ used: 580 * MB }), /^full: .* live data, not history, fills the quota .*Delete keys/);
        assert.match(disarm({ used: 535 * MB }), /^full: /, "there is little to gain");
        assert.match(
            disarm({ used: 50 * MB }),
            /^room: .* not enough free volume space to defragment set-0\. .*Raise storageSize/,
        );
        assert.equal(disarm({ total: 60 * MB, used: 50 * MB }), "");
    });
});

describe("the health check before defragmentation", () => {
    const problem = (databases: Database[], list = VOTERS, code = "", alarms = "") =>
        shellWith(databases).run(`kube() { :; }\nALARMS='${alarms}'\n${code}\ndatabases_problem`, list).out.join();
    const ALL = [LEADER, {}, {}];

    it("finds no problem in a healthy cluster, even under alarm NOSPACE", () => {
        assert.equal(problem(ALL), "");
        assert.equal(problem(ALL, VOTERS, "", "memberID:7 alarm:NOSPACE "), "");
    });

    it("reports an unhealthy or busy cluster", () => {
        for (const [reason, actual] of [
            [/^alarm CORRUPT/, problem(ALL, VOTERS, "", "memberID:7 alarm:CORRUPT ")],
            [/^members are joining or leaving: 2 voters, 3 desired/, problem(ALL, [voter(0), voter(1), learner(2)])],
            [/^members are joining or leaving: 3 voters, 5/, problem(ALL, VOTERS, "STS_REPLICAS=5")],
            [/^members are joining or leaving/, problem(ALL, [...VOTERS, learner(3)])],
            [/^a member is not serving/, problem([LEADER, {}])],
            [/^members are being restarted/, problem(ALL, VOTERS, "kube() { echo 1; }")],
            [
                /^cannot check for a running rollout: away/,
                problem(ALL, VOTERS, "kube() { KUBE_ERROR=away; return 1; }"),
            ],
            [
                /^a pod is being deleted/,
                problem(ALL, VOTERS, 'kube() { [ "$2" = job ] || echo 2026-01-01T00:00:00Z; }'),
            ],
            [/^a pod is being deleted/, problem(ALL, VOTERS, 'kube() { [ "$2" = job ]; }')],
            [/^the cluster does not have exactly one leader/, problem([{}, {}, {}])],
            [/^the cluster does not have exactly one leader/, problem([LEADER, LEADER, {}])],
            [/^set-2 is sending a snapshot/, problem([LEADER, {}, { sending: 1 }])],
            [/^set-1 is 1001 entries behind/, problem([LEADER, { applied: 3999 }, { applied: 4999 }])],
        ] as const) {
            assert.match(actual, reason);
        }
        assert.equal(problem([LEADER, { applied: 4001 }, {}]), "");
    });
});

describe("a member that is being defragmented", () => {
    const alive = (metrics: string, moment: number, shell = new Shell(["member/probes/live"])) =>
        shell
            .has("state/phase", "running")
            .run(
                `timeout() { return 1; }\netcd_http_get() { echo "${metrics}"; }\nclock_read() { NOW=${moment}; }\nmain`,
            ).status;

    it("passes the liveness probe for ten minutes although it serves no requests", () => {
        const shell = new Shell(["member/probes/live"]);
        const at = (moment: number) => alive("etcd_disk_defrag_inflight 1", moment, shell);
        assert.deepEqual([1000, 1300, 1599, 1600].map(at), [0, 0, 0, 1]);
        assert.equal(alive("etcd_disk_defrag_inflight 0", 1700, shell), 1);
        // The next defragmentation gets its own ten minutes.
        assert.equal(at(1800), 0);
        assert.equal(alive("", 1000), 1);
    });
});
