// Single steps of the rollout: the action and the status for each state, including a pending recovery.
import assert from "node:assert/strict";

import { Shell } from "../support/shell/functions";
import { at } from "../support/shell/stubs";

const ROLLOUT = ["rollout/rollout"];
const REQUEST = "2 abc";
/** Without MEMBERS_TRIGGER, the rollout records its pod's name. */
const FINISHED = "cluster_state_set rolled-out set-0; done";
const SINCE = "state/blocked-since";

/** Runs one step with everything stubbed as healthy, except what `code` overrides. */
function runStep(code: string, clusterState: string[] | undefined = ["formed id"], shell = new Shell(ROLLOUT)) {
    if (clusterState.length > 0) {
        shell.clusterState(...clusterState);
    }
    const { status, out, said } = shell.run(
        `TERMINATION_LOG=$STATE_DIR/verdict REVISION=new
        kube() { echo "kube $*"; }
        pods_read() { :; }
        restart_pick_unready() { :; }
        pods_outdated() { :; }
        pods_is_outdated() { return 1; }
        health_problems() { :; }
        health_split_brain() { :; }
        restart_pick_next() { :; }
        clients_reconcile() { :; }
        etcd_ctl() { echo "etcd_ctl $*" >&2; }
        cause_text() { echo ill; }
        restart_evict() { echo "restart_evict $1"; }
        ${code}
        if step; then echo done; else echo again; fi`,
    );
    return {
        status,
        out: out.join("; "),
        said,
        statusText: shell.file("state/status"),
        verdict: shell.file("state/verdict"),
    };
}

describe("a rollout step", () => {
    it("finishes when every member runs the newest revision", () => {
        const { out, statusText } = runStep("");
        assert.deepEqual(
            [out, statusText],
            [FINISHED, "all 3 members run revision new\nreason-code: rolled-out replicas=3"],
        );
        const waits = runStep("clients_reconcile() { CTL_ERROR=busy; return 1; }");
        assert.equal(waits.out, "again");
        assert.match(waits.statusText!, /^waiting: all members run revision new, but the client users .*: busy$/);
    });

    it("does not finish before it is recorded, because members rely on that record", () => {
        const { out, statusText } = runStep("cluster_state_set() { KUBE_ERROR=refused; return 1; }");
        assert.deepEqual(
            [out, statusText],
            ["again", "waiting: all members run revision new, but the cluster state could not be updated: refused"],
        );
    });

    it("turns auth off only if AUTH is off, and only after the last restart", () => {
        const off = runStep("AUTH=off");
        assert.equal(off.out, FINISHED);
        assert.match(off.said, /^etcd_ctl voter auth disable$/m);
        assert.doesNotMatch(runStep("").said, /auth disable/);
        assert.doesNotMatch(runStep("AUTH=off; restart_pick_next() { echo 2; }").said, /etcd_ctl/);
        const { out, statusText } = runStep("AUTH=off; etcd_ctl() { CTL_ERROR=busy; return 1; }");
        assert.equal(out, "again");
        assert.match(statusText!, /^waiting: .* auth could not be turned off: busy$/);
    });

    const ROLLBACK_ALARM = "memberID:1 alarm:NOSPACE ";
    /** etcd lists `alarms`, and the alarm command named `broken` fails. */
    function underAlarms(alarms: string[], { broken = "", code = "" } = {}) {
        const result = runStep(`${code}
            etcd_ctl() {
                echo "etcd_ctl $*" >&2
                if [ "$3" = '${broken}' ]; then CTL_ERROR=busy; return 1; fi
                printf '${alarms.map((alarm) => `${alarm}\\n`).join("")}'
            }`);
        return { ...result, disarms: /^etcd_ctl voter alarm disarm$/m.test(result.said) };
    }

    it("disarms the alarm of an abandoned rollback, but only after the last restart", () => {
        const { out, disarms } = underAlarms([ROLLBACK_ALARM]);
        assert.deepEqual([out, disarms], [FINISHED, true]);
        assert.equal(underAlarms([ROLLBACK_ALARM], { code: "restart_pick_next() { echo 2; }" }).disarms, false);
    });

    it("never disarms another alarm", () => {
        const [full, corrupt] = ["memberID:11 alarm:NOSPACE ", "memberID:7 alarm:CORRUPT "];
        for (const alarms of [[], [full], [ROLLBACK_ALARM, full], [corrupt, ROLLBACK_ALARM]]) {
            const { out, disarms } = underAlarms(alarms);
            assert.deepEqual([out, disarms], [FINISHED, false], alarms.join());
        }
    });

    it("does not finish while the alarms cannot be listed or disarmed", () => {
        for (const broken of ["list", "disarm"]) {
            const { out, statusText } = underAlarms([ROLLBACK_ALARM], { broken });
            assert.equal(out, "again", broken);
            assert.match(statusText!, /^waiting: .* the alarms could not be checked or disarmed: busy$/);
        }
    });

    it("restarts one pod if the disruption budget allows it", () => {
        const restarts = runStep("restart_pick_next() { echo 2; }");
        assert.deepEqual([restarts.out, restarts.statusText], ["restart_evict 2; again", "restarting set-2"]);
        const refused = runStep("restart_pick_next() { echo 2; }\nrestart_evict() { KUBE_ERROR='not now'; return 1; }");
        assert.deepEqual([refused.out, refused.statusText], ["again", "waiting to restart set-2: not now"]);
    });

    it("restarts no pod while another member is losing its volume", () => {
        const { out } = runStep("restart_pick_next() { echo 2; }\ndisruption_others_stay() { return 1; }");
        assert.deepEqual(out, "again");
    });

    describe("for a member whose own PVC is being deleted", () => {
        const ROUTES = {
            "is healthy": "restart_pick_next() { echo 0; }",
            "is not Ready": "restart_pick_unready() { echo $1; }; pods_outdated() { echo 0; }",
            "is healthy during a storage migration": `STORAGE_MIGRATION=1Gi
                volumes_read() { : >"$STATE_DIR/outdated-pvcs"; }; restart_pick_next() { echo 0; }`,
        };
        /** `serving` are the ordinals of the other members that serve. */
        const stepWith = (
            route: string,
            replicas: number,
            serving: string,
            pvcs = "echo datadir-set-0 2026-01-01T00:00:00Z",
        ) =>
            runStep(`${route}
                STS_REPLICAS=${replicas}
                pods_ready() { echo ${serving}; }
                etcd_serves() { :; }
                restart_evict() { echo "stops $1" >&2; }
                kube() { case $1 in get) ${pvcs} ;; delete) echo "stops 0" >&2 ;; esac; }`);

        for (const [state, route] of Object.entries(ROUTES)) {
            it(`restarts one that ${state} only if a quorum serves without it`, () => {
                for (const [replicas, serving] of [
                    [1, ""],
                    [2, "1"],
                    [3, "2"],
                    [4, "1 2"],
                ] as const) {
                    const { status, said, verdict } = stepWith(route, replicas, serving);
                    assert.doesNotMatch(said, /stops/);
                    assert.equal(status, 1);
                    assert.match(verdict!, /^refused to restart set-0: its PVC .* doctor -n default --name set/);
                }
                assert.match(stepWith(route, 3, "1 2").said, /^stops 0$/m);
            });

            it(`does not restart one that ${state} while its PVC cannot be read`, () => {
                const { out, said } = stepWith(route, 1, "", "KUBE_ERROR=refused; return 1");
                assert.equal(out, "again");
                assert.doesNotMatch(said, /stops/);
            });
        }
    });

    it("restarts no pod while anything is unhealthy", () => {
        const { out, statusText } = runStep(
            "health_problems() { echo 'one; two; '; }\nrestart_pick_next() { echo 2; }",
        );
        assert.deepEqual([out, statusText], ["again", "waiting: one; two"]);
        const two = runStep("health_split_brain() { echo 'two clusters; '; }\nrestart_pick_next() { echo 2; }");
        assert.deepEqual([two.out, two.statusText], ["again", "waiting: two clusters"]);
    });

    it("replaces only stopped pods during volume expansion, because a volume may expand only while mounted", () => {
        const pods = `printf '%s\\n' '0 u old True yes' '1 u old False yes' '2 u old False no' >"$STATE_DIR/pods"`;
        const grows = `${pods}
            pvc_expand() { EXPANSION_STATUS=grows; return 1; }
            pods_outdated() { printf '2\\n1\\n0\\n'; }
            restart_unready_pod() { echo "replaces $*"; }`;
        assert.equal(runStep(grows).out, "replaces 2; again");
        assert.equal(runStep(grows, ["formed id", `recover-from ${REQUEST}`]).out, "replaces 2; again");
        assert.equal(runStep(grows, ["formed id", "recover-from 1 abc"]).out, "replaces ; again");
    });

    it("replaces an unready pod even while others are unhealthy, and resets their timers", () => {
        const shell = new Shell(ROLLOUT).has("state/unready-u0", "1000");
        const code =
            "restart_pick_unready() { echo 2; }\nhealth_problems() { echo 'one; '; }\nkube() { echo \"kube $*\" >&2; }";
        const { out, statusText, said } = runStep(code, undefined, shell);
        assert.deepEqual([out, statusText], ["again", "replacing set-2, which is outdated and not Ready: ill"]);
        assert.match(said, /^kube delete pod set-2 --wait=false$/m);
        assert.equal(shell.file("state/unready-u0"), undefined);
        const refused = runStep("restart_pick_unready() { echo 2; }\nkube() { KUBE_ERROR=refused; return 1; }");
        assert.equal(refused.out, "again");
        assert.match(refused.said, /cannot delete the pod: refused/);
    });

    it("does nothing while the API server is unreadable", () => {
        const blind = runStep("pods_read() { KUBE_ERROR=refused; return 1; }\nrestart_pick_next() { echo 2; }");
        assert.deepEqual([blind.out, blind.statusText, blind.verdict], ["again", "waiting: refused", undefined]);
        const unread = runStep("restart_pick_next() { echo 2; }", []);
        assert.deepEqual([unread.out, unread.statusText], ["again", "waiting: unreadable"]);
    });

    it("fails with a remedy when there are more replicas than supported", () => {
        const many = (count: number) =>
            runStep(`pods_read() { STS_REPLICAS=${count}; KUBE_ERROR='(Forbidden)'; return 1; }`);
        const { status, out, verdict } = many(10);
        assert.deepEqual([status, out], [1, ""]);
        assert.match(
            verdict ?? "",
            /has 10 replicas, but at most 9 are supported.*kubectl scale statefulset set --replicas=9/,
        );
        assert.equal(many(9).out, "again");
    });

    it("fails when there are no members to apply a change to", () => {
        const none = runStep("pods_read() { STS_REPLICAS=0; }");
        assert.equal(none.status, 1);
        assert.match(none.verdict ?? "", /scaled to 0, so nothing was changed in etcd.*pulumi up --refresh/);
        const gone = runStep('pods_read() { KUBE_ERROR="Error (NotFound): no such set"; return 1; }');
        assert.deepEqual([gone.status, gone.out], [1, ""]);
        assert.match(
            gone.verdict ?? "",
            /^there is nothing to roll out: .*NotFound.* run pulumi up --refresh --target \S+$/,
        );
    });
});

describe("a rollout step after a change to clients", () => {
    const STATE = ["formed id", "rolled-out same", "logins h1 kept leaked"];
    const APPLIED = "applies; event_emit Normal Progress the client users are up to date";
    const WAITING = "waiting: set-2 is down";

    /** One member is down, and the user `leaked` was removed. */
    const stepWith = (code: string, clusterState = STATE, shell = new Shell(ROLLOUT)) =>
        runStep(
            `LOGINS='h2 kept' MEMBERS_TRIGGER=same
            health_problems() { echo 'set-2 is down; '; }
            event_emit() { echo "event_emit $*"; }
            clients_reconcile() { echo applies; sed -i "s/^logins .*/logins $LOGINS/" "$STATE_DIR/cluster-state"; }
            ${code}`,
            clusterState,
            shell,
        );

    it("applies it and finishes with a member down, if nothing else has changed", () => {
        const { out, statusText } = stepWith("");
        assert.deepEqual(
            [out, statusText],
            [`${APPLIED}; done`, "the client users are up to date, and no member needs a restart"],
        );
    });

    it("applies it and keeps waiting if another setting has changed or a pod is outdated", () => {
        for (const code of ["MEMBERS_TRIGGER=other", "pods_outdated() { echo 2; }"]) {
            const { out, statusText } = stepWith(code);
            assert.deepEqual([out, statusText], [`${APPLIED}; again`, WAITING], code);
        }
    });

    it("keeps waiting until every member has restarted, if access was revoked", () => {
        const { out, statusText } = stepWith("", [...STATE, "revoked 5", "revoked-1 5"]);
        assert.equal(out, `${APPLIED}; again`);
        assert.match(statusText!, /^waiting: set-2 is down\. Access was revoked, .*: set-2 set-0\.$/);
    });

    it("does not apply it again", () => {
        const { out, statusText } = stepWith("LOGINS='h1 kept leaked'");
        assert.deepEqual([out, statusText], ["again", WAITING]);
    });

    it("names the removed logins while it fails, and retries every three seconds", () => {
        const shell = new Shell(ROLLOUT);
        const steps = [1000, 1002, 1003].map((second) =>
            stepWith(`${at(second)}\nclients_reconcile() { echo tries; return 1; }`, STATE, shell),
        );
        assert.deepEqual(
            steps.map(({ out }) => out),
            ["tries; again", "again", "tries; again"],
        );
        assert.equal(
            steps[0]!.statusText,
            `${WAITING}. These removed logins are still valid, until pulumi up reaches a quorum: leaked.`,
        );
    });

    it("restarts no pod if the cluster state is unreadable afterwards", () => {
        const code = `MEMBERS_TRIGGER=other
            health_problems() { :; }
            restart_pick_next() { echo 2; }`;
        assert.equal(stepWith(code).out, `${APPLIED}; restart_evict 2; again`);
        assert.equal(
            stepWith(`${code}\nclients_reconcile() { echo applies; rm "$STATE_DIR/cluster-state"; }`).out,
            `${APPLIED}; again`,
        );
    });
});

describe("a rollout during a recovery", () => {
    const due = "restart_pick_unready() { echo 1; }\nrestart_pick_next() { echo 2; }";

    it("waits for the recovery and stops no pod", () => {
        const { out, statusText } = runStep(due, ["formed id", `recover-from ${REQUEST}`]);
        assert.deepEqual([out, statusText], ["again", "waiting for the recovery from ordinal 2 (ill)"]);
        const ready = runStep(`pods_get() { echo True; }\n${due}`, ["formed id", `recover-from ${REQUEST}`]);
        assert.equal(ready.statusText, "waiting for the recovery from ordinal 2");
    });

    it("replaces only the target pod, whose scripts may be too old to see the request", () => {
        const code = `restart_pick_unready() { echo "$*"; }\npods_is_outdated() { [ "$1" = 2 ]; }\nkube() { echo "kube $*" >&2; }`;
        assert.match(
            runStep(code, ["formed id", `recover-from ${REQUEST}`]).said,
            /^kube delete pod set-2 --wait=false$/m,
        );
        const chosen = 'restart_pick_unready() { echo "target $(request_ordinal)" >&2; }\npods_is_outdated() { :; }';
        assert.equal(
            runStep(chosen, ["formed id", `recover-from ${REQUEST}`])
                .said.split("\n")
                .filter((line) => line === "target 2").length,
            1,
        );
        assert.match(runStep(chosen).said, /^target $/m, "there is no target without a request");
        const healthy = runStep(`${code}\nrestart_pick_unready() { :; }`, ["formed id", `recover-from ${REQUEST}`]);
        assert.equal(healthy.out, "again");
        assert.doesNotMatch(healthy.said, /^kube/m);
        const newest = runStep(`${code}\npods_is_outdated() { return 1; }`, ["formed id", `recover-from ${REQUEST}`]);
        assert.doesNotMatch(newest.said, /^kube/m);
    });

    it("continues after the recovery, even if an older request was vetoed", () => {
        const next = "restart_pick_next() { echo 2; }";
        assert.equal(
            runStep(next, ["formed id", `recover-from ${REQUEST}`, `recovered ${REQUEST}`]).out,
            "restart_evict 2; again",
        );
        const both = ["formed id", `recover-from ${REQUEST}`, `recovered ${REQUEST}`, "recovery-refused 1 xyz"];
        assert.equal(runStep(next, both).out, "restart_evict 2; again");
    });

    it("fails with a remedy when the recovery was vetoed", () => {
        const { status, out, verdict } = runStep(due, [
            "formed id",
            `recover-from ${REQUEST}`,
            `recovery-refused ${REQUEST}`,
        ]);
        assert.deepEqual([status, out], [1, ""]);
        assert.match(verdict ?? "", /^refused to recover from ordinal 2: .* Unset recoverFrom and recoverSnapshot/);
    });

    it("goes on if a command has superseded the vetoed recovery", () => {
        const vetoed = ["formed id", `recover-from ${REQUEST}`, `recovery-refused ${REQUEST}`];
        const shell = new Shell(["rollout/rollout"]).clusterState(...vetoed, "commanded yes");
        assert.deepEqual(shell.run("cluster_state_read; abort_if_vetoed; echo again").out, ["again"]);
    });

    /** Runs a step during a recovery at `second`. Returns "again" or the termination message. */
    const stepAt = (shell: Shell, second: number, obstacle?: string) => {
        const clusterState = [
            "formed id",
            `recover-from ${REQUEST}`,
            ...(obstacle ? [`recovery-hold ${obstacle}`] : []),
        ];
        const { out, verdict } = runStep(`clock_read() { NOW=${second}; }`, clusterState, shell);
        return out || verdict;
    };
    const OBSTACLE = `${REQUEST}: no file`;

    it("fails with the obstacle when the recovery stays blocked", () => {
        const shell = new Shell(ROLLOUT);
        assert.deepEqual(
            [1000, 1010, 1029].map((second) => stepAt(shell, second, OBSTACLE)),
            ["again", "again", "again"],
        );
        const verdict = stepAt(shell, 1030, OBSTACLE) ?? "";
        assert.match(
            verdict,
            /^RECOVERY from ordinal 2 is blocked: no file\. Nothing was changed\. .* run pulumi up again/,
        );
    });

    it("keeps waiting when the obstacle has cleared or belongs to another request", () => {
        for (const between of [undefined, "1 xyz: no file", "", `${REQUEST}4: no file`]) {
            const shell = new Shell(ROLLOUT);
            assert.equal(stepAt(shell, 1000, OBSTACLE), "again");
            assert.equal(shell.file(SINCE), "1000");
            assert.equal(stepAt(shell, 2000, between), "again", between);
            assert.equal(stepAt(shell, 3000, OBSTACLE), "again", "the timer restarts");
            assert.match(stepAt(shell, 3030, OBSTACLE) ?? "", /is blocked/);
        }
    });
});
