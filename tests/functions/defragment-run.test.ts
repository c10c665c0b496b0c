// Whole runs of defrag/defragment.sh against a simulated cluster: the commands, their timing, and how each run ends.
import assert from "node:assert/strict";

import { Shell, voter } from "../support/shell/functions";
import { sleepsUpTo } from "../support/shell/stubs";

interface Cluster {
    /** Megabytes of each database, of which 10 are in use. The first member leads. */
    sizes?: number[];
    nospace?: boolean;
    /** The etcdctl command that fails, and its error. */
    refuses?: [string, string];
    /** The cluster is unhealthy from the first command until this second. */
    unhealthyUntil?: number;
    /** Whether it is also unhealthy before the first command. */
    startsUnhealthy?: boolean;
    /** Whether leadership always comes back to the first member. */
    regainsLeadership?: boolean;
    /** Someone else holds the lock until this second. */
    lockedUntil?: number;
    env?: Record<string, string>;
}

/** `calls` lists "SECOND MEMBER COMMAND" and events. The pause between members is 2 s, and the timeout is 4 s. */
function runJob({
    sizes = [10, 10, 10],
    nospace,
    refuses,
    unhealthyUntil = 0,
    startsUnhealthy,
    regainsLeadership,
    lockedUntil = 0,
    env,
}: Cluster) {
    const shell = new Shell(["defrag/defragment"]);
    const [refused, error] = refuses ?? ["", ""];
    const { status, out } = shell
        .with({ TERMINATION_LOG: `${shell.folder}/verdict`, PAUSE: "2", CATCH_UP_SECONDS: "4", ...env })
        .run(
            `${sleepsUpTo(12)}
        exec 3>&1
        STS_REPLICAS=${sizes.length} VOTER=set-0 ALARMS=${nospace ? "alarm:NOSPACE" : ""}
        CTL_ERROR='stale error'
        leads=0 calls=${startsUnhealthy ? 1 : 0} ${sizes.map((size, i) => `size${i}=${size}`).join(" ")}
        pod_client_url() { echo "set-$1"; }
        event_emit_result() { echo "$1 $2"; }
        lock_take() { KUBE_ERROR='another holds the lock'; [ $CLOCK -ge ${lockedUntil} ]; }
        databases_read() {
            local i role
            for i in ${[...sizes.keys()].join(" ")}; do
                if [ $i = $leads ]; then role=leader; else role=follower; fi
                echo "$i $role $((size$i))000000 10000000 2000000000 1 0"
            done >"$STATE_DIR/databases"
            WHY=''
            if [ $calls -gt 0 ] && [ $CLOCK -lt ${unhealthyUntil} ]; then WHY='one is behind'; return 1; fi
        }
        query_etcd() {
            shift
            echo "$CLOCK $*" >&3
            if [ $((calls += 1)) -gt 9 ]; then exit 99; fi
            case $2 in
                '${refused}') CTL_ERROR='${error}'; return 1 ;;
                endpoint) echo '[{"Status":{"header":{"revision":77}}}]' ;;
                defrag) eval "size\${1#set-}=10" ;;
                move-leader) leads=${regainsLeadership ? "0" : "${3#a}"} ;;
            esac
        }
        main`,
            sizes.map((_, i) => voter(i)),
        );
    return { status, calls: out, verdict: shell.file("verdict") };
}

const done = (calls: string[], verdict: string) => ({ status: 0, calls, verdict });
const failed = (calls: string[], verdict: string) => ({
    status: 1,
    calls: [...calls, "Warning DefragmentationFailed"],
    verdict,
});

describe("a defragmentation run", () => {
    const LARGE = [200, 300, 400];
    const MOVE = "0 set-0 move-leader a1";
    const STILL_LEADER = "leader: set-0 is still the leader, so it was not defragmented";

    it("does nothing when no database qualifies", () => {
        assert.deepEqual(runJob({}), done([], "no database needs defragmentation"));
    });

    it("defragments followers first with a pause after each, and the leader after a leadership transfer", () => {
        assert.deepEqual(
            runJob({ sizes: LARGE }),
            done(
                ["0 set-2 defrag", "2 set-1 defrag", "4 set-0 move-leader a1", "4 set-0 defrag"],
                "defragmented set-2 (was 400 MB, 10 MB in use); defragmented set-1 (was 300 MB, 10 MB in use); defragmented set-0 (was 200 MB, 10 MB in use)",
            ),
        );
    });

    it("defragments a single member although it is the leader", () => {
        assert.deepEqual(
            runJob({ sizes: [200] }),
            done(["0 set-0 defrag"], "defragmented set-0 (was 200 MB, 10 MB in use)"),
        );
    });

    it("waits beyond the pause until the cluster is healthy again", () => {
        assert.deepEqual(runJob({ sizes: [10, 200, 200], unhealthyUntil: 4 }).calls, [
            "0 set-2 defrag",
            "4 set-1 defrag",
        ]);
    });

    it("fails when the cluster stays unhealthy for too long", () => {
        const why =
            "unhealthy: one is behind (waited 4 s). The remaining members were skipped. The next run will check again";
        assert.deepEqual(runJob({ sizes: LARGE, unhealthyUntil: 5 }), failed(["0 set-2 defrag"], why));
    });

    it("waits for the lock, but not forever", () => {
        assert.deepEqual(runJob({ sizes: [10, 10, 200], lockedUntil: 2 }).calls, ["2 set-2 defrag"]);
        const why = "unhealthy: another holds the lock. The next run will check again";
        assert.deepEqual(runJob({ sizes: LARGE, lockedUntil: 99 }), failed([], why));
    });

    it("does nothing if the cluster is unhealthy at the start", () => {
        const verdict = "nothing was defragmented: one is behind. The next run will check again";
        assert.deepEqual(runJob({ sizes: LARGE, unhealthyUntil: 1, startsUnhealthy: true }), done([], verdict));
    });

    it("stops at the first member that fails", () => {
        const why =
            "defragment: set-2 was not defragmented: no. Its data is unchanged, and the remaining members were skipped";
        assert.deepEqual(runJob({ sizes: LARGE, refuses: ["defrag", "no"] }), failed(["0 set-2 defrag"], why));
    });

    it("skips a leader that cannot transfer leadership", () => {
        assert.deepEqual(
            runJob({ sizes: [200, 10, 10], refuses: ["move-leader", "no"] }),
            failed([MOVE], `${STILL_LEADER}: no`),
        );
    });

    it("skips a leader that has regained leadership three times", () => {
        const why = `${STILL_LEADER}: leadership kept returning to it`;
        assert.deepEqual(runJob({ sizes: [200, 10, 10], regainsLeadership: true }), failed([MOVE, MOVE, MOVE], why));
    });
});

describe("a defragmentation run under alarm NOSPACE", () => {
    const STATUS = "0 set-0 endpoint status -w json";
    const COMPACT = "0 set-0 compact --physical 77";
    const DISARM = "0 set-0 alarm disarm";
    const DISARMED = "alarm NOSPACE was disarmed, and writes are accepted again";
    const OFF = { COMPACTION: "off" };
    const full = (cluster: Cluster) => runJob({ nospace: true, ...cluster });

    it("compacts, defragments every member once whatever its size, and disarms the alarm", () => {
        assert.deepEqual(
            full({ sizes: [11, 12] }),
            done(
                [STATUS, COMPACT, "0 set-1 defrag", "2 set-0 move-leader a1", "2 set-0 defrag", "4 set-0 alarm disarm"],
                `defragmented set-1 (was 12 MB, 10 MB in use); defragmented set-0 (was 11 MB, 10 MB in use); ${DISARMED}`,
            ),
        );
    });

    it("keeps the history when compaction is off", () => {
        assert.deepEqual(full({ env: OFF }), done([DISARM], DISARMED));
    });

    it("continues when the history is already compacted", () => {
        const run = full({ refuses: ["compact", "mvcc: required revision has been compacted"] });
        assert.deepEqual(run, done([STATUS, COMPACT, DISARM], DISARMED));
    });

    it("changes nothing when the revision cannot be read", () => {
        const why = "compaction: cannot read the revision from set-0: no. Nothing was changed";
        assert.deepEqual(full({ refuses: ["endpoint", "no"] }), failed([STATUS], why));
    });

    it("fails when the compaction fails", () => {
        const why = "compaction: cannot compact the history: no. Nothing else was changed";
        assert.deepEqual(full({ refuses: ["compact", "no"] }), failed([STATUS, COMPACT], why));
    });

    it("fails when the alarm cannot be disarmed", () => {
        const why = "alarm: cannot disarm alarm NOSPACE: no";
        assert.deepEqual(full({ env: OFF, refuses: ["alarm", "no"] }), failed([DISARM], why));
    });
});
