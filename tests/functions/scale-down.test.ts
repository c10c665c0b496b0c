// Surplus members: which member removes them, when, and that a quorum survives every step.
import assert from "node:assert/strict";

import { fresh, learner, Shell, voter } from "../support/shell/functions";

const START = ["member/start"];
const three = [voter(0), voter(1), voter(2)];

describe("a surplus member", () => {
    const five = [...three, voter(3), voter(4)];
    /** Polls at each of these times, and returns what was removed. */
    const removals = (code: string, list = five, moments = [1000], shell = new Shell(START)) =>
        moments.map((moment) => {
            const { out } = shell.run(
                `clock_read() { NOW=${moment}; }
                etcd_read_members() { :; }
                kube_remember_statefulset() { :; }
                etcd_serves() { case " $DEAD " in *" $1 "*) return 1 ;; esac; }
                membership_remove() { echo "$2"; }
                IS_LEADER=1 DEAD=none STS_SEEN=yes
                ${code}
                scale_down_reconcile || echo again`,
                list,
            );
            return out.join(" ");
        });

    it("is removed by the leader at the second poll if it is silent, and after eight seconds if it serves", () => {
        assert.deepEqual(removals("DEAD=3", five, [1000, 1002]), ["again", "a3 again"]);
        assert.deepEqual(removals("DEAD='3 4'", five, [1000, 1002]), ["again", "a4 again"]);
        assert.deepEqual(removals("", five, [1000, 1002, 1007, 1008]), ["again", "again", "again", "a4 again"]);
        assert.deepEqual(removals("", [...three, fresh(3)], [1000, 1002]), ["again", "a3 again"]);
        assert.deepEqual(removals("", [...three, learner(3)], [1000, 1002, 1008]), ["again", "again", "a3 again"]);
        assert.deepEqual(removals("", three), [""]);
    });

    it("is removed by another desired member if the leader does not act", () => {
        const other = (code: string, moments: number[]) => removals(`IS_LEADER=0; ${code}`, five, moments);
        assert.deepEqual(other("DEAD=4", [1000, 1002, 1011, 1012]), ["again", "again", "again", "a4 again"]);
        assert.deepEqual(other("", [1000, 1012, 1019, 1020]), ["again", "again", "again", "a4 again"]);
    });

    it("counts as silent only after two consecutive polls, and gets a new grace period each time it appears", () => {
        const shell = new Shell(START);
        assert.deepEqual(removals("", five, [1000], shell), ["again"]);
        assert.deepEqual(removals("DEAD=4", five, [1002], shell), ["again"], "silent for the first time");
        assert.deepEqual(removals("DEAD=3", five, [1004], shell), ["again"], "a different member");
        assert.deepEqual(removals("DEAD=3", five, [1006], shell), ["a3 again"]);
        assert.deepEqual(removals("", three, [1008], shell), [""]);
        assert.equal(shell.file("state/surplus"), undefined);
        assert.deepEqual(removals("", five, [1068], shell), ["again"], "the grace period starts over");
        const boot = new Shell(START).has("state/surplus", "9999 serves a4");
        assert.deepEqual(removals("", five, [1000, 1008], boot), ["again", "a4 again"]);
    });

    it("is checked for once a minute, unless the replicas changed or one was found", () => {
        const shell = new Shell(START);
        const reads = (code: string, moments: number[], list = three) =>
            removals(`etcd_read_members() { echo read; }; ${code}`, list, moments, shell);
        assert.deepEqual(reads("", [1000, 1005, 1059, 1060, 1065]), ["read", "", "", "read", ""]);
        assert.deepEqual(reads("STS_REPLICAS=2", [1066, 1067]), ["read again", "read again"]);
        assert.deepEqual(reads("STS_REPLICAS=5", [1068, 1069], five), ["read", ""]);
        assert.deepEqual(reads("", [1070, 1071], five), ["read again", "read again"]);
        assert.deepEqual(reads("", [1072, 1073]), ["read", ""]);
        assert.deepEqual(reads("STS_SETTLED=no", [1074]), [""]);
        assert.deepEqual(reads("", [1075]), ["read"], "doubt clears the cached result");
        shell.has("state/no-surplus", "9999 3");
        assert.deepEqual(reads("", [1076]), ["read"], "a time from another boot");
    });

    it("is kept when anything is in doubt", () => {
        for (const code of ["STS_LIVE=no", "STS_SETTLED=no", "STS_REPLICAS=0", "STS_REPLICAS=5"]) {
            const shell = new Shell(START).has("state/surplus", "900 silent a4");
            assert.deepEqual(removals(`DEAD=4; ${code}`, five, [1000], shell), [""], code);
            assert.equal(shell.file("state/surplus"), undefined);
        }
        const again = "kube_read_statefulset() { STS_REPLICAS=5; }";
        for (const code of [
            "STS_SEEN=no",
            "etcd_read_members() { return 1; }",
            again,
            "kube_read_statefulset() { return 1; }",
        ]) {
            const shell = new Shell(START).has("state/surplus", "900 silent a4");
            assert.deepEqual(removals(`DEAD=4; ${code}`, five, [1000], shell), ["again"], code);
        }
    });

    it("is not removed by a member that is surplus itself", () => {
        const shell = new Shell(START, 3).has("state/surplus", "900 silent a4");
        assert.deepEqual(removals("DEAD=4", five, [1000], shell), [""]);
    });

    it("makes the loop poll more often", () => {
        const pause = (code: string, surplus?: string) => {
            const shell = new Shell(START);
            if (surplus) {
                shell.has("state/surplus", surplus);
            }
            return shell
                .run(`clock_read() { NOW=1000; }\nclock_every() { echo "$1"; return 1; }\n${code}\nreconcile_poll`)
                .out.join();
        };
        // A member lists itself as a known peer, but not as an active one.
        const series = (name: string, own: number, other: number) =>
            `etcd_network_${name}_peers{Local="a",Remote="a"} ${own}\\netcd_network_${name}_peers{Local="a",Remote="b"} ${other}\\n`;
        const peers = (active: number) =>
            `printf '${series("known", 1, 1)}${series("active", 0, active)}' >"$SCRATCH_DIR/metrics.$$"`;
        assert.equal(pause(': >"$SCRATCH_DIR/metrics.$$"'), "5", "etcd before 3.6 does not list its peers");
        assert.deepEqual([pause(peers(0)), pause(`${peers(0)}; IS_LEADER=0`), pause(peers(1))], ["5", "24", "24"]);
        assert.deepEqual([pause("", "911 serves a4"), pause("", "910 serves a4")], ["2", "10"]);
    });
});

describe("a scale-down", () => {
    for (const size of [2, 3, 4, 5, 6, 7]) {
        it(`keeps a quorum at every step down from ${size}, whichever departing members are dead`, () => {
            // The dead ones are none, the highest or the lowest departing members, as many as a quorum tolerates.
            const { out, said } = new Shell(["member/start"]).run(
                `etcd_ask_others() { VOTER=any; }
                etcd_read_members() { :; }
                etcd_serves() { case " $DEAD " in *" $1 "*) return 1 ;; esac; }
                etcd_ctl() {
                    LIST=$(printf '%s\\n' "$LIST" | grep -v "^$4,")
                    local voters=0 serving=0 line i
                    for i in $(printf '%s\\n' "$LIST" | membership_to_ordinals | cut -d ' ' -f 1); do
                        voters=$((voters + 1))
                        if etcd_serves "$i"; then serving=$((serving + 1)); fi
                    done
                    if [ "$serving" -le $((voters / 2)) ]; then echo "$CASE: no quorum without $4"; fi
                }
                members() {
                    local i
                    for i in $(pod_ordinals "$1"); do echo "a$i, started, set-$i, http://set-$i.svc:2380, http://set-$i.svc:2379, false"; done
                }
                try() {
                    local step=0
                    CASE="$1 to $2, dead: $3, by $4" DEAD=$3 STS_REPLICAS=$2
                    LIST=$(members "$1")
                    while [ "$step" -lt 9 ] && scale_down_choose_next "$2"; do
                        membership_remove any "$LEAVER_ID" 2>/dev/null || echo "$CASE: $CTL_ERROR"
                        step=$((step + 1))
                    done
                    echo "$CASE: $(printf '%s\\n' "$LIST" | membership_to_ordinals | cut -d ' ' -f 1 | tr '\\n' ' ')"
                }
                n=${size}
                for m in $(seq 1 $((n - 1))); do
                    tolerated=$(((n - 1) / 2))
                    if [ "$tolerated" -gt $((n - m)) ]; then tolerated=$((n - m)); fi
                    try $n $m '' all
                    try $n $m "$(pod_ordinals $n | tail -n $tolerated | tr '\\n' ' ')" all
                    try $n $m "$(seq $m $((m + tolerated - 1)) | tr '\\n' ' ')" all
                done`,
            );
            assert.equal(said, "");
            assert.equal(out.length, 3 * (size - 1));
            for (const line of out) {
                const [, to] = /^\d to (\d)/.exec(line)!;
                const desired = [...Array(Number(to)).keys()].join(" ");
                assert.match(line, new RegExp(`: ${desired} $`), line);
            }
        }).timeout(120_000);
    }
});
