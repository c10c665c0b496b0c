// Ending the streams of revoked access: what the rollout records and requests, and how a member answers.
import assert from "node:assert/strict";

import { Shell } from "../support/shell/functions";

/** Writes to the cluster state are printed, and the next read sees them. */
const WRITES = `cluster_state_set() {
    echo "set $1=$2" >&3
    sed -i "/^$1 /d" "$STATE_DIR/cluster-state"
    echo "$1 $2" >>"$STATE_DIR/cluster-state"
}
exec 3>&1`;

const rollout = (clusterState: string[], env: Record<string, string> = {}): Shell =>
    new Shell(["rollout/rollout"]).with(env).clusterState("version 7", ...clusterState);

describe("a revocation", () => {
    const READ_A = `grant a read ${btoa("a")} -`;

    /** etcd has the user a, which may read the key a and has `roles`. */
    function reconcile(shell: Shell, list: string[], roles = "client:a", stubs = ""): string[] {
        return shell.has("secrets/clients/list", list.join("\n")).run(`${WRITES}
            clients_find_voter() { :; }
            logins_record() { :; }; applied_auth_revision() { :; }
            etcd_ctl() {
                shift
                case "$*" in
                    'role list') echo client:a ;;
                    'role get client:a'*) echo '{"perm":[{"key":"${btoa("a")}"}]}' ;;
                    'role get'*) ;;
                    'user get'*) echo 'Roles: ${roles}' ;;
                    *) echo "$1 $2" >&3 ;;
                esac
            }
            ${stubs}
            cluster_state_read
            clients_reconcile || echo "$CTL_ERROR"`).out;
    }

    const around = (...steps: string[]): string[] => ["set revoked=pending", ...steps, "set revoked=7"];

    it("is recorded before and after a user is deleted, loses a permission or stops being an administrator", () => {
        assert.deepEqual(reconcile(rollout([]), []), around("user delete", "role delete"));
        assert.deepEqual(reconcile(rollout([]), ["user a -"]), around("role revoke-permission"));
        assert.deepEqual(reconcile(rollout([]), ["user a -", READ_A], "client:a root"), around("user revoke-role"));
    });

    it("is not recorded for a new user, for wider access, or with auth off", () => {
        const changes = [
            reconcile(rollout([]), ["user a -", READ_A, "user b -"]),
            reconcile(rollout([]), ["user a -", "grant a read AA== AA=="]),
            reconcile(rollout([]), ["user a -", "admin a"]),
            reconcile(rollout([], { AUTH: "off", ROTATION: "r1" }), []),
        ];
        for (const steps of changes) {
            assert.match(steps.join(), /(role|user) \w+/);
            assert.doesNotMatch(steps.join(), /set /);
        }
    });

    it("does not begin unless it can be recorded", () => {
        const refuse = "cluster_state_set() { KUBE_ERROR=refused; return 1; }";
        for (const [list, roles] of [[[]], [["user a -"]], [["user a -", READ_A], "client:a root"]] as [
            string[],
            string?,
        ][]) {
            assert.deepEqual(reconcile(rollout([]), list, roles, refuse), [
                "the cluster state could not be updated: refused",
            ]);
        }
    });

    it("is completed by the next Job, although etcd has nothing left to change", () => {
        assert.deepEqual(reconcile(rollout(["revoked pending"]), ["user a -", READ_A]), ["set revoked=7"]);
    });

    it("is recorded once for each new root password, and only after root has logged in with it", () => {
        const rotate = (recorded: string, stubs = "") =>
            reconcile(rollout([`rotated ${recorded}`], { ROTATION: "r2" }), ["user a -", READ_A], undefined, stubs);
        assert.deepEqual(rotate("r1"), ["set revoked=7", "set rotated=r2"]);
        assert.deepEqual(rotate("r2"), []);
        assert.deepEqual(rotate("r1", "etcd_ctl() { CTL_ERROR=refused; return 1; }"), ["refused"]);
    });

    it("of a root password is recorded before the pods restart, although the users are unchanged", () => {
        const code =
            "cluster_state_read; clients_reconcile() { :; }; event_emit() { :; }; clients_reconcile_if_changed";
        assert.equal(rollout([], { ROTATION: "r2" }).succeeds(code), true);
        assert.equal(rollout(["rotated r2"], { ROTATION: "r2" }).succeeds(code), false);
    });
});

describe("the rollout after a revocation", () => {
    /** One step in a healthy cluster whose pods are up to date, and whose leader is ordinal 2. */
    const next = (clusterState: string[], stubs = ""): string[] =>
        rollout(clusterState).run(`${WRITES}
            REVISION=new
            pods_outdated() { :; }; volumes_outdated() { :; }; disruption_others_stay() { :; }
            etcd_read_metrics() { case $1 in *set-2*) IS_LEADER=1 ;; *) IS_LEADER=0 ;; esac; }
            clients_reconcile() { revocation_record; }
            resume_writes() { :; }; volumes_finish() { :; }; metadata_apply() { :; }
            lock_rewrite() { echo "lock=$1"; }
            ${stubs}
            cluster_state_read
            if restart_next; then echo finished; fi`).out;
    const restarted = (...ordinals: number[]) => ["revoked 5", ...ordinals.map((ordinal) => `revoked-${ordinal} 5`)];

    it("asks the followers first, and no member that has restarted since", () => {
        assert.deepEqual(next([...restarted(), "revoked-1 4"]), ["set restart=1 pod set-0"]);
        assert.deepEqual(next([...restarted(1), "restart 1 pod set-0"]), ["set restart=0 pod set-0"]);
        assert.deepEqual(next(restarted(0, 1)), ["set restart=2 pod set-0"]);
    });

    it("asks no other member while one may be restarting, also for an earlier Job", () => {
        assert.deepEqual(next([...restarted(), "restart 2 pod earlier"]), ["set restart=2 pod set-0"]);
    });

    it("asks no member without the lock, or while another's PVC is being deleted", () => {
        assert.deepEqual(next(restarted(), "lock_take() { return 1; }"), []);
        assert.deepEqual(next(restarted(), "disruption_others_stay() { return 1; }"), []);
    });

    it("completes a pending revocation, and does not finish before the restarts", () => {
        assert.deepEqual(next(["revoked pending"]), ["set revoked=7"]);
    });

    it("releases the lock when all members have restarted", () => {
        assert.deepEqual(next([...restarted(0, 1, 2), "restart 2 pod set-0"]), [
            "lock=",
            "set restart=",
            "set rolled-out=set-0",
            "finished",
        ]);
    });

    it("names the members that may still serve the old access", () => {
        const warning = (clusterState: string[]) =>
            rollout(clusterState).run("cluster_state_read; revocation_warning").out;
        assert.match(warning(restarted(1)).join(), /open watches continue .*: set-2 set-0\.$/);
        assert.deepEqual([warning(restarted(0, 1, 2)), warning(["revoked pending"]), warning([])], [[], [], []]);
    });
});

describe("the record of a revocation", () => {
    const succeeds = (shell: Shell, code: string, failing?: string): boolean =>
        shell.succeeds(`cluster_state_read
            cluster_state_set() { :; }; cluster_state_ensure() { :; }
            ${failing ? `${failing}() { false; }` : ""}
            ${code}`);

    it("counts only once every write has worked, and was read back", () => {
        assert.equal(succeeds(rollout([]), "revocation_begin"), true);
        assert.equal(succeeds(rollout([]), "revocation_begin", "cluster_state_read"), false);
        assert.equal(succeeds(rollout(["revoked pending"]), "revocation_record"), true);
        for (const failing of ["cluster_state_set", "cluster_state_ensure", "cluster_state_read"]) {
            assert.equal(succeeds(rollout(["revoked pending"]), "revocation_record", failing), false, failing);
        }
    });

    it("is not due when a rotation has ended, or while auth is off", () => {
        const isDue = (env: Record<string, string>) =>
            succeeds(rollout(["rotated r1"], env), "revocation_is_unrecorded");
        assert.equal(isDue({ ROTATION: "r2" }), true);
        assert.deepEqual([isDue({}), isDue({ ROTATION: "r2", AUTH: "off" })], [false, false]);
    });

    it("restarts no member if only a member's answer is left of it", () => {
        assert.deepEqual(rollout(["revoked-0 5"]).run("cluster_state_read; revocation_members_due").out, []);
    });
});

describe("a change of the token type", () => {
    const template = (type: string) => `{"name":"ETCD_AUTH_TOKEN", "value":"${type}"}`;
    const [OLD, NEW] = ["0 a old True yes", "0 b new True yes"];

    /** What one step records if ordinal 0 is `pod`, and the others are up to date. */
    const recorded = (from: string, to: string, pod: string, clusterState: string[] = [], stubs = ""): string[] =>
        rollout(clusterState)
            .has("state/template-old", template(from))
            .has("state/template-new", template(to))
            .has("state/pods", `${pod}\n1 c new True yes\n2 d new True yes\n`).run(`${WRITES}
            REVISION=new
            pods_read() { :; }
            clients_reconcile() { revocation_record; }; event_emit() { :; }
            abort_if_vetoed() { echo continues; exit; }
            ${stubs}
            step || true`).out;

    it("to simple begins a revocation before a pod is replaced", () => {
        assert.deepEqual(recorded("jwt,ttl=600s", "simple", OLD), ["set revoked=pending", "continues"]);
        assert.deepEqual(recorded("jwt,ttl=600s", "simple", OLD, [], "cluster_state_set() { return 1; }"), []);
    });

    it("to simple completes it only when all new pods are Ready", () => {
        const pending = (pod: string) => recorded("jwt,ttl=600s", "simple", pod, ["revoked pending"]);
        assert.deepEqual([OLD, "", "0 b new False yes"].map(pending), Array(3).fill(["continues"]));
        assert.deepEqual(pending(NEW), ["set revoked=7", "continues"]);
    });

    it("to simple is also completed that late by a Job that has seen no pod with JWTs", () => {
        const resumed = (pod: string) => recorded("simple", "simple", pod, ["revoked pending"]);
        assert.deepEqual(["", "0 b new False yes"].map(resumed), Array(2).fill(["continues"]));
        assert.deepEqual(resumed(NEW), ["set revoked=7", "continues"]);
    });

    it("does not delay a revocation that this Job begins in a cluster with simple tokens", () => {
        const revokes = "clients_reconcile_if_changed() { revocation_begin && revocation_record && false; }";
        const steps = recorded("simple", "simple", "0 b new False yes", [], revokes);
        assert.deepEqual(steps, ["set revoked=pending", "set revoked=7", "continues"]);
    });

    it("to simple does not begin again while a member restarts for it", () => {
        assert.deepEqual(recorded("jwt,ttl=600s", "simple", "0 b new False yes", ["revoked 7"]), ["continues"]);
    });

    it("to JWTs is no revocation, nor is any other change", () => {
        assert.deepEqual(recorded("simple", "jwt,ttl=600s", OLD), ["continues"]);
        assert.deepEqual(recorded("jwt,ttl=300s", "jwt,ttl=600s", OLD), ["continues"]);
        assert.deepEqual(recorded("simple", "simple", OLD), ["continues"]);
    });
});

describe("a member after a revocation", () => {
    const REQUEST = ["restart 1 pod job", "lock 6 pod job"];

    /** One poll of ordinal 1, whose etcd started when `revoked` had the value `atStart`. */
    const poll = (atStart: string, clusterState: string[], stubs = ""): string[] =>
        new Shell(["member/start"], 1).clusterState(...clusterState).run(`${WRITES}
            echo 'revoked ${atStart}' >"$STATE_DIR/cluster-state.$$"
            streams_note_start
            round_poll_soon() { echo polls; }
            etcd_read_members() { :; }
            etcd_serving() { printf '%s\\n' "$@"; }
            leadership_transfer() { echo transfers; }
            ${stubs}
            cluster_state_read
            streams_reconcile
            echo runs`).out;
    const WAITS = ["polls", "runs"];

    it("restarts etcd on request, after it has transferred leadership", () => {
        assert.deepEqual(poll("4", ["revoked 5", ...REQUEST]), ["polls", "transfers"]);
    });

    it("reports a start since the revocation, and does not restart again", () => {
        assert.deepEqual(poll("5", ["revoked 5", ...REQUEST]), ["polls", "set revoked-1=5", "runs"]);
        assert.deepEqual(poll("", ["revoked 5", "revoked-1 5", ...REQUEST]), ["runs"]);
    });

    it("neither restarts nor reports while the revocation is pending", () => {
        assert.deepEqual(poll("pending", ["revoked pending", ...REQUEST]), WAITS);
        assert.deepEqual(poll("4", ["revoked pending", ...REQUEST]), WAITS);
    });

    it("ignores a request for another member, or of a Job that has lost the lock", () => {
        assert.deepEqual(poll("4", ["revoked 5", "restart 2 pod job", "lock 6 pod job"]), WAITS);
        assert.deepEqual(poll("4", ["revoked 5", "restart 1 pod job", "lock 6 pod other"]), WAITS);
        assert.deepEqual(poll("4", ["revoked 5", "restart 1 pod job", "lock 6"]), WAITS);
    });

    it("waits while another member is down, its password is outdated, or it cannot see the StatefulSet", () => {
        for (const stub of ["etcd_serving() { echo 0; }", "etcd_read_members() { return 1; }", "STS_SEEN=no"]) {
            assert.deepEqual(poll("4", ["revoked 5", ...REQUEST], stub), WAITS, stub);
        }
    });
});
