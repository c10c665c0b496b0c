// Which database is defragmented next, and when none is: by metrics and lists that are made up.
import assert from "assert";

import { learner, Shell, voter } from "../support/shell/functions";

const MB = 2 ** 20;

/** A member as the file `databases` has it. */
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

describe("a database is defragmented", () => {
    const next = (databases: Database[], volume = 0, full = "") =>
        shellWith(databases)
            .with({ VOLUME_BYTES: String(volume), FULL: full })
            .run('if databases_next_candidate; then echo "$CANDIDATE $ROLE"; else echo none; fi')
            .out.join();

    it("when it is large and mostly empty, or near its quota with room to gain", () => {
        const alone = (database: Database) => next([{ ...LEADER, ...database }]) !== "none";
        for (const [database, isWorthIt] of [
            [{ total: 100 * MB, used: 55 * MB }, true],
            [{ total: 99 * MB, used: 10 * MB }, false],
            [{ total: 1000 * MB, used: 560 * MB }, false],
            [{ total: 200 * MB, used: 170 * MB, quota: 250 * MB }, true],
            [{ total: 199 * MB, used: 170 * MB, quota: 250 * MB }, false],
            [{ total: 250 * MB, used: 226 * MB, quota: 250 * MB }, false],
            [{ total: 3000 * MB, used: 1000 * MB, quota: 4096 * MB }, true],
        ] as const) {
            assert.equal(alone(database), isWorthIt, JSON.stringify(database));
        }
    });

    it("of followers first, from the last one on, and of the leader at the end", () => {
        const empty = { total: 200 * MB, used: MB };
        assert.equal(next([empty, { ...empty, ...LEADER }, empty]), "2 follower");
        assert.equal(next([empty, { ...empty, ...LEADER }, {}]), "0 follower");
        assert.equal(next([{}, { ...empty, ...LEADER }, {}]), "1 leader");
        assert.equal(next([{}, LEADER, {}]), "none");
    });

    it("when its history was forgotten a moment ago, whatever it says of itself", () => {
        assert.equal(next([{}, LEADER, {}], 0, " 0 1 "), "0 follower");
        assert.equal(next([{}, LEADER, {}], 0, " 1 "), "1 leader");
    });

    it("only where its volume has room for a second one", () => {
        const database = { ...LEADER, total: 400 * MB, used: 112 * MB };
        assert.equal(next([database], 1024 * MB), "0 leader");
        assert.equal(next([database], 1023 * MB), "none");
        // Of a small volume the log has half.
        assert.equal(next([{ ...LEADER, total: 60 * MB, used: 20 * MB, quota: 64 * MB }], 256 * MB), "0 leader");
    });
});

describe("alarm NOSPACE that stays", () => {
    const says = (database: Database) =>
        shellWith([{ ...LEADER, quota: 600 * MB, total: 590 * MB, ...database }])
            .run('fail() { echo "$1: $2"; exit; }\nquery_etcd() { :; }\ndisarm_alarm')
            .out.join();

    it("says whether it is data that fills the database, or a volume without room to write it anew", () => {
        assert.match(says({ used: 580 * MB }), /^full: .* in use by data, not by history\. .*Delete keys/);
        assert.match(says({ used: 535 * MB }), /^full: /, "there is little to gain");
        assert.match(says({ used: 50 * MB }), /^room: .* no room beside the database of set-0 .*\(storageSize\)/);
        assert.equal(says({ total: 60 * MB, used: 50 * MB }), "");
    });
});

describe("no member pauses", () => {
    const why = (databases: Database[], list = VOTERS, code = "", alarms = "") =>
        shellWith(databases).run(`kube() { :; }\nALARMS='${alarms}'\n${code}\ndatabases_problem`, list).out.join();
    const ALL = [LEADER, {}, {}];

    it("without a reason", () => {
        assert.equal(why(ALL), "");
        assert.equal(why(ALL, VOTERS, "", "memberID:1 alarm:NOSPACE "), "");
    });

    it("while anything is not well, or at work", () => {
        for (const [reason, said] of [
            [/^alarm CORRUPT/, why(ALL, VOTERS, "", "memberID:1 alarm:CORRUPT ")],
            [/^members are joining or leaving: 2 vote, and 3 are wanted/, why(ALL, [voter(0), voter(1), learner(2)])],
            [/^members are joining or leaving: 3 vote, and 5/, why(ALL, VOTERS, "STS_REPLICAS=5")],
            [/^members are joining or leaving/, why(ALL, [...VOTERS, learner(3)])],
            [/^a member does not serve/, why([LEADER, {}])],
            [/^members are being restarted/, why(ALL, VOTERS, "kube() { echo 1; }")],
            [
                /^nobody tells whether members are being restarted: away/,
                why(ALL, VOTERS, "kube() { KUBE_ERROR=away; return 1; }"),
            ],
            [/^there is not one leader/, why([{}, {}, {}])],
            [/^there is not one leader/, why([LEADER, LEADER, {}])],
            [/^set-2 sends its database/, why([LEADER, {}, { sending: 1 }])],
            [/^set-1 is 1001 entries behind/, why([LEADER, { applied: 3999 }, { applied: 4999 }])],
        ] as const) {
            assert.match(said, reason);
        }
        assert.equal(why([LEADER, { applied: 4001 }, {}]), "");
    });
});

describe("a member that defragments", () => {
    const alive = (metrics: string, moment: number, shell = new Shell(["member/probes/live"])) =>
        shell
            .has("state/phase", "running")
            .run(
                `timeout() { return 1; }\netcd_http_get() { echo "${metrics}"; }\nclock_read() { NOW=${moment}; }\nmain`,
            ).status;

    it("is alive, though it answers nobody, for ten minutes", () => {
        const shell = new Shell(["member/probes/live"]);
        const at = (moment: number) => alive("etcd_disk_defrag_inflight 1", moment, shell);
        assert.deepEqual([1000, 1300, 1599, 1600].map(at), [0, 0, 0, 1]);
        assert.equal(alive("etcd_disk_defrag_inflight 0", 1700, shell), 1);
        // The next time has ten minutes of its own.
        assert.equal(at(1800), 0);
        assert.equal(alive("", 1000), 1);
    });
});
