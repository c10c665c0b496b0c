// The rollout step by step: what it does about what it sees, a recovery among that, and what it says.
import assert from "assert";

import { Shell } from "../support/shell/functions";

const ROLLOUT = ["rollout/rollout"];
const LIFE = "2 abc";
const SINCE = "state/blocked-since";

/** Runs a step of a rollout that sees nothing but what the code says; `marker`: what is in the marker. */
function steps(code: string, marker: string[] | undefined = ["formed id"], shell = new Shell(ROLLOUT)) {
    if (marker.length > 0) {
        shell.marker(...marker);
    }
    const { status, out, said } = shell.run(
        `VERDICT=$STATE_DIR/verdict REVISION=new
        kube() { echo "kube $*"; }
        pods_read() { :; }
        restart_pick_unready() { :; }
        pods_outdated() { :; }
        pods_is_outdated() { return 1; }
        health_problems() { :; }
        health_split_brain() { :; }
        restart_pick_next() { :; }
        clients_reconcile() { :; }
        cause_text() { echo ill; }
        restart_evict() { echo "stop $1"; }
        ${code}
        if step; then echo done; else echo again; fi`,
    );
    return {
        status,
        out: out.join("; "),
        said,
        says: shell.file("state/status"),
        verdict: shell.file("state/verdict"),
    };
}

describe("a step of the rollout", () => {
    it("is the last when every member runs the newest revision", () => {
        const { out, says } = steps("");
        assert.deepEqual([out, says], ["done", "all 3 members run revision new"]);
        const waits = steps("clients_reconcile() { CTL_ERROR=busy; return 1; }");
        assert.equal(waits.out, "again");
        assert.match(waits.says!, /^waiting: all members run revision new, and users .*: busy$/);
    });

    it("restarts one pod, if the budget allows it", () => {
        const restarts = steps("restart_pick_next() { echo 2; }");
        assert.deepEqual([restarts.out, restarts.says], ["restart_evict 2; again", "restarting set-2"]);
        const refused = steps("restart_pick_next() { echo 2; }\nrestart_evict() { KUBE_ERROR='not now'; return 1; }");
        assert.deepEqual([refused.out, refused.says], ["again", "waiting to restart set-2: not now"]);
    });

    it("restarts none while anything is not well", () => {
        const { out, says } = steps("health_problems() { echo 'one; two; '; }\nrestart_pick_next() { echo 2; }");
        assert.deepEqual([out, says], ["again", "waiting: one; two"]);
        const two = steps("health_split_brain() { echo 'two clusters; '; }\nrestart_pick_next() { echo 2; }");
        assert.deepEqual([two.out, two.says], ["again", "waiting: two clusters"]);
    });

    it("while volumes grow replaces only who does not run, for a disk may grow no sooner than it is mounted", () => {
        const pods = `printf '%s\\n' '0 u old True yes' '1 u old False yes' '2 u old False no' >"$STATE_DIR/pods"`;
        const grows = `${pods}
            pvc_expand() { GROWTH=grows; return 1; }
            pods_outdated() { printf '2\\n1\\n0\\n'; }
            restart_unready_pod() { echo "replaces $*"; }`;
        assert.equal(steps(grows).out, "replaces 2; again");
        assert.equal(steps(grows, ["formed id", `recover-from ${LIFE}`]).out, "replaces 2; again");
        assert.equal(steps(grows, ["formed id", "recover-from 1 abc"]).out, "replaces ; again");
    });

    it("replaces a sick pod, even while others are not well, and gives the other sick their time anew", () => {
        const shell = new Shell(ROLLOUT).has("state/unready-u0", "1000");
        const code =
            "restart_pick_unready() { echo 2; }\nhealth_problems() { echo 'one; '; }\nkube() { echo \"kube $*\" >&2; }";
        const { out, says, said } = steps(code, undefined, shell);
        assert.deepEqual([out, says], ["again", "replacing set-2, which is outdated and not Ready: ill"]);
        assert.match(said, /^kube delete pod set-2 --wait=false$/m);
        assert.equal(shell.file("state/unready-u0"), undefined);
        const refused = steps("restart_pick_unready() { echo 2; }\nkube() { KUBE_ERROR=refused; return 1; }");
        assert.equal(refused.out, "again");
        assert.match(refused.said, /not deleted: refused/);
    });

    it("does nothing while it cannot see", () => {
        const blind = steps("pods_read() { KUBE_ERROR=refused; return 1; }\nrestart_pick_next() { echo 2; }");
        assert.deepEqual([blind.out, blind.says, blind.verdict], ["again", "waiting: refused", undefined]);
        const unread = steps("restart_pick_next() { echo 2; }", []);
        assert.deepEqual([unread.out, unread.says], ["again", "waiting: unreadable"]);
    });

    it("is the last when there are more than are supported, and says how to go on", () => {
        const many = (count: number) =>
            steps(`pods_read() { STS_REPLICAS=${count}; KUBE_ERROR='(Forbidden)'; return 1; }`, []);
        const { status, out, verdict } = many(10);
        assert.deepEqual([status, out], [1, ""]);
        assert.match(
            verdict ?? "",
            /asks for 10 replicas, and 9 is the most .*kubectl scale statefulset set --replicas=9/,
        );
        assert.equal(many(9).out, "again");
    });

    it("fails when there are no members to apply a change to", () => {
        const none = steps("pods_read() { STS_REPLICAS=0; }", []);
        assert.equal(none.status, 1);
        assert.match(none.verdict ?? "", /scaled to 0, so nothing was changed in etcd.*pulumi up --refresh/);
        const gone = steps('pods_read() { KUBE_ERROR="Error (NotFound): no such set"; return 1; }');
        assert.deepEqual([gone.status, gone.out], [1, ""]);
        assert.match(gone.verdict ?? "", /^there is nothing to roll out: .*NotFound/);
    });
});

describe("a rollout during a recovery", () => {
    const due = "restart_pick_unready() { echo 1; }\nrestart_pick_next() { echo 2; }";

    it("waits for it, and ends no pod", () => {
        const { out, says } = steps(due, ["formed id", `recover-from ${LIFE}`]);
        assert.deepEqual([out, says], ["again", "waiting for the recovery from ordinal 2 (ill)"]);
        const ready = steps(`pods_field() { echo True; }\n${due}`, ["formed id", `recover-from ${LIFE}`]);
        assert.equal(ready.says, "waiting for the recovery from ordinal 2");
    });

    it("but that of the named ordinal, when its scripts may be too old to see the request", () => {
        const code = `restart_pick_unready() { echo "$*"; }\npods_is_outdated() { [ "$1" = 2 ]; }\nkube() { echo "kube $*" >&2; }`;
        assert.match(steps(code, ["formed id", `recover-from ${LIFE}`]).said, /^kube delete pod set-2 --wait=false$/m);
        const chosen = 'restart_pick_unready() { echo "$RECOVERS" >&2; }\npods_is_outdated() { :; }';
        assert.equal(
            steps(chosen, ["formed id", `recover-from ${LIFE}`])
                .said.split("\n")
                .filter((line) => line === "2").length,
            1,
        );
        assert.match(steps(chosen).said, /^$/m, "at no other time");
        const well = steps(`${code}\nrestart_pick_unready() { :; }`, ["formed id", `recover-from ${LIFE}`]);
        assert.equal(well.out, "again");
        assert.doesNotMatch(well.said, /^kube/m);
        const newest = steps(`${code}\npods_is_outdated() { return 1; }`, ["formed id", `recover-from ${LIFE}`]);
        assert.doesNotMatch(newest.said, /^kube/m);
    });

    it("goes on after it, also when an older request was refused", () => {
        const next = "restart_pick_next() { echo 2; }";
        assert.equal(
            steps(next, ["formed id", `recover-from ${LIFE}`, `recovered ${LIFE}`]).out,
            "restart_evict 2; again",
        );
        const both = ["formed id", `recover-from ${LIFE}`, `recovered ${LIFE}`, "recovery-refused 1 xyz"];
        assert.equal(steps(next, both).out, "restart_evict 2; again");
    });

    it("gives up when it was refused, and says what to do", () => {
        const { status, out, verdict } = steps(due, ["formed id", `recover-from ${LIFE}`, `recovery-refused ${LIFE}`]);
        assert.deepEqual([status, out], [1, ""]);
        assert.match(verdict ?? "", /^refused to recover from ordinal 2: .* Run pulumi config rm recoverFrom/);
    });

    /** Looks at a recovery at that second; "again", or the verdict. */
    const looks = (shell: Shell, second: number, hold?: string) => {
        const marker = ["formed id", `recover-from ${LIFE}`, ...(hold ? [`recovery-hold ${hold}`] : [])];
        const { out, verdict } = steps(`clock_read() { NOW=${second}; }`, marker, shell);
        return out || verdict;
    };
    const HELD = `${LIFE}: no file`;

    it("gives up when it is held for a while, and says by what", () => {
        const shell = new Shell(ROLLOUT);
        assert.deepEqual(
            [1000, 1010, 1029].map((second) => looks(shell, second, HELD)),
            ["again", "again", "again"],
        );
        const verdict = looks(shell, 1030, HELD) ?? "";
        assert.match(
            verdict,
            /^RECOVERY from ordinal 2 is held: no file\. Nothing was changed\. .* run pulumi up again/,
        );
    });

    it("goes on waiting when it was held, or is another that is", () => {
        for (const between of [undefined, "1 xyz: no file", "", `${LIFE}4: no file`]) {
            const shell = new Shell(ROLLOUT);
            assert.equal(looks(shell, 1000, HELD), "again");
            assert.equal(shell.file(SINCE), "1000");
            assert.equal(looks(shell, 2000, between), "again", between);
            assert.equal(looks(shell, 3000, HELD), "again", "the time begins anew");
            assert.match(looks(shell, 3030, HELD) ?? "", /is held/);
        }
    });
});
