// Whole runs of defrag/defragment.sh against a cluster that is made up: what is asked of whom and when, and where a run ends.
import assert from "assert";

import { Shell, voter } from "../support/shell/functions";
import { sleepsUpTo } from "../support/shell/stubs";

interface Cluster {
    /** Megabytes of each database, of which 10 are in use. The first member leads. */
    sizes?: number[];
    nospace?: boolean;
    /** The command of etcdctl that fails, and its error. */
    refuses?: [string, string];
    /** Until which second the cluster is not well, once anything was asked of it. */
    unwellUntil?: number;
    /** Also before anything was. */
    isUnwellAtFirst?: boolean;
    /** Whether leadership always comes back to the first member. */
    sticks?: boolean;
    env?: Record<string, string>;
}

/** `asked` has "SECOND MEMBER COMMAND", and events. The pause between two members is 2 s, and patience lasts 4 s. */
function runs({ sizes = [10, 10, 10], nospace, refuses, unwellUntil = 0, isUnwellAtFirst, sticks, env }: Cluster) {
    const shell = new Shell(["defrag/defragment"]);
    const [refused, error] = refuses ?? ["", ""];
    const { status, out } = shell.with({ VERDICT: `${shell.folder}/verdict`, PAUSE: "2", PATIENCE: "4", ...env }).run(
        `${sleepsUpTo(12)}
        exec 3>&1
        STS_REPLICAS=${sizes.length} VOTER=set-0 ALARMS=${nospace ? "alarm:NOSPACE" : ""}
        CTL_ERROR='of a call before'
        leads=0 calls=${isUnwellAtFirst ? 1 : 0} ${sizes.map((size, i) => `size${i}=${size}`).join(" ")}
        pod_client_url() { echo "set-$1"; }
        event_emit_result() { echo "$1 $2"; }
        databases_read() {
            local i role
            for i in ${[...sizes.keys()].join(" ")}; do
                if [ $i = $leads ]; then role=leader; else role=follower; fi
                echo "$i $role $((size$i))000000 10000000 2000000000 1 0"
            done >"$STATE_DIR/databases"
            WHY=''
            if [ $calls -gt 0 ] && [ $CLOCK -lt ${unwellUntil} ]; then WHY='one is behind'; return 1; fi
        }
        query_etcd() {
            shift
            echo "$CLOCK $*" >&3
            if [ $((calls += 1)) -gt 9 ]; then exit 99; fi
            case $2 in
                '${refused}') CTL_ERROR='${error}'; return 1 ;;
                endpoint) echo '[{"Status":{"header":{"revision":77}}}]' ;;
                defrag) eval "size\${1#set-}=10" ;;
                move-leader) leads=${sticks ? "0" : "${3#a}"} ;;
            esac
        }
        main`,
        sizes.map((_, i) => voter(i)),
    );
    return { status, asked: out, verdict: shell.file("verdict") };
}

const done = (asked: string[], verdict: string) => ({ status: 0, asked, verdict });
const failed = (asked: string[], verdict: string) => ({
    status: 1,
    asked: [...asked, "Warning DefragmentationFailed"],
    verdict,
});

describe("a run of defragmentation", () => {
    const LARGE = [200, 300, 400];
    const MOVE = "0 set-0 move-leader a1";
    const LEADS = "leader: set-0 goes on leading, so its database stays as it is";

    it("touches nothing when no database is worth it", () => {
        assert.deepEqual(runs({}), done([], "no database is worth it"));
    });

    it("takes followers first, with a pause after each, and the leader once it has handed over", () => {
        assert.deepEqual(
            runs({ sizes: LARGE }),
            done(
                ["0 set-2 defrag", "2 set-1 defrag", "4 set-0 move-leader a1", "4 set-0 defrag"],
                "set-2 had 400 MB for 10 MB; set-1 had 300 MB for 10 MB; set-0 had 200 MB for 10 MB",
            ),
        );
    });

    it("takes the only member although it leads", () => {
        assert.deepEqual(runs({ sizes: [200] }), done(["0 set-0 defrag"], "set-0 had 200 MB for 10 MB"));
    });

    it("waits beyond the pause until all is well again", () => {
        assert.deepEqual(runs({ sizes: [10, 200, 200], unwellUntil: 4 }).asked, ["0 set-2 defrag", "4 set-1 defrag"]);
    });

    it("ends when that takes too long", () => {
        const why = "unwell: one is behind, for 4 s. No other member was touched; the next run looks again";
        assert.deepEqual(runs({ sizes: LARGE, unwellUntil: 5 }), failed(["0 set-2 defrag"], why));
    });

    it("touches nobody in a cluster that is not well when it begins", () => {
        const verdict = "nothing was defragmented: one is behind. The next run looks again";
        assert.deepEqual(runs({ sizes: LARGE, unwellUntil: 1, isUnwellAtFirst: true }), done([], verdict));
    });

    it("ends at the first member that fails", () => {
        const why =
            "defragment: set-2 was not defragmented: no. Its data is what it was, and no other member was touched after it";
        assert.deepEqual(runs({ sizes: LARGE, refuses: ["defrag", "no"] }), failed(["0 set-2 defrag"], why));
    });

    it("leaves a leader alone that cannot hand over", () => {
        assert.deepEqual(
            runs({ sizes: [200, 10, 10], refuses: ["move-leader", "no"] }),
            failed([MOVE], `${LEADS}: no`),
        );
    });

    it("leaves a leader alone that has got leadership back three times", () => {
        const why = `${LEADS}: it was handed leadership again and again`;
        assert.deepEqual(runs({ sizes: [200, 10, 10], sticks: true }), failed([MOVE, MOVE, MOVE], why));
    });
});

describe("a run of defragmentation under alarm NOSPACE", () => {
    const STATUS = "0 set-0 endpoint status -w json";
    const COMPACT = "0 set-0 compact --physical 77";
    const DISARM = "0 set-0 alarm disarm";
    const BACK = "alarm NOSPACE was taken back, and writes go on";
    const OFF = { COMPACTION: "off" };
    const full = (cluster: Cluster) => runs({ nospace: true, ...cluster });

    it("forgets history, takes every member once whatever its size, and then the alarm back", () => {
        assert.deepEqual(
            full({ sizes: [11, 12] }),
            done(
                [STATUS, COMPACT, "0 set-1 defrag", "2 set-0 move-leader a1", "2 set-0 defrag", "4 set-0 alarm disarm"],
                `set-1 had 12 MB for 10 MB; set-0 had 11 MB for 10 MB; ${BACK}`,
            ),
        );
    });

    it("keeps history where compaction is off", () => {
        assert.deepEqual(full({ env: OFF }), done([DISARM], BACK));
    });

    it("goes on when history is forgotten already", () => {
        const run = full({ refuses: ["compact", "mvcc: required revision has been compacted"] });
        assert.deepEqual(run, done([STATUS, COMPACT, DISARM], BACK));
    });

    it("changes nothing when the revision is not told", () => {
        const why = "compaction: set-0 does not tell its revision: no. Nothing was changed";
        assert.deepEqual(full({ refuses: ["endpoint", "no"] }), failed([STATUS], why));
    });

    it("ends when history cannot be forgotten", () => {
        const why = "compaction: history was not forgotten: no. Nothing else was changed";
        assert.deepEqual(full({ refuses: ["compact", "no"] }), failed([STATUS, COMPACT], why));
    });

    it("fails when the alarm stays", () => {
        const why = "alarm: alarm NOSPACE was not taken back: no";
        assert.deepEqual(full({ env: OFF, refuses: ["alarm", "no"] }), failed([DISARM], why));
    });
});
