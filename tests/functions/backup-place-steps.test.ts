// backup/place.sh and its libraries: single steps of the restore Job, with the steps around them stubbed.
import assert from "node:assert/strict";

import { clock, step } from "../support/shell/backup-step";

const REQUEST = "1 nonce b.db";

/** Runs `code` after the cluster state was read. Each event's text is printed. */
function run(code: string, ...state: string[]) {
    const shell = step("backup/place", { begun: "yes", "begun-prepare": "yes" }).with({ RECOVERY: REQUEST });
    const { status, out } = shell.has("state/place/cluster-state", ['formed "a1"', ...state].join("\n")).run(`
        event_emit() { echo "$3"; }
        event_report_status() { :; }
        target_discard() { :; }
        etcd_serving() { :; }
        cluster_state_read
        ${code}`);
    return { status, out: out.join(", "), verdict: shell.file("verdict") };
}

describe("the start of a restore", () => {
    it("waits for the archiver's program only if the source or a safety backup needs the store", () => {
        const awaitsProgram = (source: string, results = "") =>
            run(`SOURCE=${source} SAFETY_RESULTS='${results}'
                : >"$WORK_DIR/facts"
                facts_start_heartbeat() { :; }
                await() { facts_get begun; exit; }
                main`).out === "";
        assert.deepEqual([awaitsProgram("file:a.db"), awaitsProgram("upload:1")], [false, false]);
        assert.deepEqual([awaitsProgram("file:a.db", "results"), awaitsProgram("backup:latest")], [true, true]);
    });

    it("waits while the confirmation cannot be read", () => {
        assert.equal(run("approval_read_confirmation() { false; }; read_cluster").status, 1);
    });

    it("prepares the data again if the rollback was claimed, but has not begun", () => {
        assert.equal(run("read_cluster; facts_get life", `rollback ${REQUEST}`).out, "a1");
    });

    it("prepares the data again if a restore has begun that is no rollback", () => {
        assert.equal(run("read_cluster; facts_get life", `recovery-begun ${REQUEST}`).out, "a1");
    });

    it("inherits the alarm only of its own request", () => {
        const serving = "etcd_serving() { echo 0; }; rollback_inherit_alarm() { echo inherits; }; read_cluster";
        assert.equal(run(serving, `recover-from ${REQUEST}`).out, "inherits");
        assert.equal(run(serving, "recover-from 1 other b.db").out, "");
    });

    it("tells the source which IDs the cluster had before", () => {
        assert.equal(run("read_cluster; facts_get previous-cluster-ids", "previous-cluster-ids b2 c3").out, "b2 c3");
    });

    it("lets the command roll back only once the members have the Job's clients", () => {
        const check = "COMMANDED=yes LOGINS=new; rollback_check_members() { :; }; check_updates";
        assert.equal(run(check, "logins new").status, 0);
        assert.match(run(check, "logins old").verdict!, /a change to clients has not finished/);
    });

    it("lets an update roll back while it changes the clients, because its Job has the new ones", () => {
        const check = "COMMANDED='' LOGINS=new; rollback_check_members() { :; }; check_updates";
        assert.equal(run(check, "logins old").status, 0);
    });

    it("says why it cannot tell that the users are unchanged, or how to get a new plan", () => {
        const why = (exec: string) =>
            run(`facts_set auth-revision 4; target_exec() { ${exec}; }; rollback_check_users || echo "$WHY"`).out;
        assert.equal(why("KUBE_ERROR=down; false"), "set-1 does not answer: down");
        assert.match(why("echo 'AuthRevision: 5'"), /For a new plan, run pulumi up$/);
    });

    it("is not held up by the safety copy of its own rollback", () => {
        assert.equal(run("check_earlier_rollback", `rollback ${REQUEST}`, "safety-copy nonce file").status, 0);
    });
});

describe("the room on the restoring member's volume", () => {
    const measured = (stubs = "", capacity = "2Gi") =>
        run(`kube_read_statefulset() { STS_SIZE=2Gi; }
            kube() { echo datadir-set-1 ${capacity} ${capacity} '<none>'; }
            target_describe() { :; }
            ROOM_KB=7
            ${stubs}
            measure_room
            echo "$ROOM_KB"`).out;

    it("is known if the volume has its final size", () => {
        assert.equal(measured(), "7");
        assert.equal(measured("kube_read_statefulset() { STS_SIZE=''; }; pvc_smaller_than() { echo all; }"), "7");
        assert.equal(measured("", "1Gi"), "");
    });

    it("is unknown if anything cannot be read", () => {
        for (const reader of ["kube_read_statefulset", "pvc_read_sizes", "target_describe"]) {
            assert.equal(measured(`${reader}() { false; }`), "", reader);
        }
    });

    it("is not compared with a source whose size is unknown", () => {
        assert.equal(run("ROOM_KB=-1; check_size").status, 0);
    });

    it("is compared as soon as the source reports its size, and no longer after the data is prepared", () => {
        const awaiting = (fact: string) =>
            run(`${clock(1, `facts_set ${fact} yes`)}
                check_size() { echo compares; }
                await_containers ${fact} working`).out;
        assert.deepEqual([awaiting("prepared"), awaiting("checked")], ["compares, sleep", "sleep"]);
    });
});

describe("a file on the member's volume", () => {
    const getFile = (stubs = "") =>
        run(`SOURCE=file:a.db
            member_runs() { :; }
            upload_measure() { echo "measures $1"; }
            upload_receive() { echo "receives $1"; }
            ${stubs}
            get_file`);

    it("is measured, and then received", () => {
        assert.deepEqual(getFile(), { status: 0, out: "measures a.db, receives file:a.db", verdict: undefined });
    });

    it("fails the restore if either step fails", () => {
        for (const failing of ["upload_measure", "upload_receive"]) {
            assert.equal(getFile(`${failing}() { WHY=gone; false; }`).verdict, "file: gone. Nothing was changed");
        }
    });
});

describe("the restoring member's outdated pod", () => {
    const deleted = (stubs = "") =>
        run(`disruption_guard_data() { :; }; kube() { echo "$1 $3" >&3; }; log() { echo "$1"; }
            exec 3>&1
            KUBE_ERROR=denied
            ${stubs}
            delete_member_pod`).out;

    it("is deleted only if the guard of its data allows that", () => {
        assert.equal(deleted(), "delete set-1");
        assert.equal(deleted("disruption_guard_data() { false; }"), "cannot delete the outdated pod set-1: denied");
    });

    it("is named in the log if it cannot be deleted", () => {
        assert.equal(deleted("kube() { false; }"), "cannot delete the outdated pod set-1: denied");
    });
});

describe("the end of a restore", () => {
    it("comes when another request has superseded it", () => {
        assert.equal(run("is_settled", `superseded ${REQUEST}`).status, 0);
    });

    it("is not taken from an earlier read of the cluster state", () => {
        const unreadable = `${clock(300)}\ncluster_state_read() { false; }; await_outcome`;
        assert.match(run(unreadable, `recovered ${REQUEST}`).verdict!, /^held: set-1 has not started/);
    });

    it("names pulumi up as the way to retry, unless the command runs it", () => {
        assert.match(run("give_up pod why").out, /then run pulumi up again$/);
        assert.equal(run("COMMANDED=yes; give_up pod why").out, "not restored: why. Nothing was changed");
    });

    it("keeps the way back in its message if a rollback is abandoned", () => {
        const { verdict } = run('UNTOUCHED="$ROLLBACK_BEGUN"; abandon why', `recovery-begun ${REQUEST}`);
        assert.match(verdict!, /etcd-cluster recover returns to it/);
    });

    it("leaves the safety copy alone unless the rollback has completed", () => {
        const code = 'safety_on_target() { echo "$1"; }; take_safety_backup';
        const saved = ["safety-copy nonce store", "safety-saved nonce backup:b"];
        assert.equal(run(code, ...saved).out, "");
        assert.equal(run(code, ...saved, `recovered ${REQUEST}`).out, "delete");
    });

    it("does not take a safety copy for lost after a report that broke off", () => {
        assert.equal(run("target_exec() { echo 'freeBytes 1'; }; safety_is_lost").status, 0);
        assert.equal(run("target_exec() { echo 'freeBytes 1'; false; }; safety_is_lost").status, 1);
    });

    it("waits until the safety backup is recorded", () => {
        assert.equal(run("safety_set_saved() { KUBE_ERROR=down; false; }; record_safety_backup").status, 1);
    });
});
