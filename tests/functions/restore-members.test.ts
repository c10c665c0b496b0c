// The members' part in a restore: stopping for a rollback, skipping the veto period, and volumes from another namespace.
import assert from "node:assert/strict";

import { Shell } from "../support/shell/functions";
import { at, failing, named } from "../support/shell/stubs";

const START = ["member/start"];
const REQUEST = "1 nonce b.db";
const keys = (...names: string[]) => names.map((name) => `${name} ${REQUEST}`);
const CLAIMED = keys("recover-from", "recovery-begun", "rollback");
const UNCONFIRMED = keys("recover-from", "recovery-begun");
const member = (state: string[]) => new Shell(START).clusterState("formed c1", ...state);

describe("a confirmed rollback", () => {
    it("counts only if Pulumi requests it, it has begun, and it was not refused", () => {
        const isRollback = (state: string[]) => member(state).succeeds("cluster_state_read; generation_is_rollback");
        assert.equal(isRollback(CLAIMED), true);
        for (const state of [
            [],
            UNCONFIRMED,
            [...UNCONFIRMED, "rollback 1 earlier a.db"],
            keys("recovery-begun", "rollback"),
            keys("recover-from", "rollback"),
            [...CLAIMED, ...keys("recovery-refused")],
        ]) {
            assert.equal(isRollback(state), false, state.join());
        }
    });

    const reacts = (shell: Shell, call: string) =>
        shell.run(`${named("generation_stop_etcd", "generation_publish", "publish_record_agreement")}
            ${failing("generation_is_superseded")}
            generation_has_all_members() { :; }
            etcd_has_quorum() { :; }
            cluster_state_read
            ${call} || true`).out;

    it("stops a leader that would otherwise correct the ConfigMap", () => {
        assert.deepEqual(reacts(member(CLAIMED), "generation_reconcile"), ["generation_stop_etcd"]);
        assert.deepEqual(reacts(member(UNCONFIRMED), "generation_reconcile"), ["generation_publish"]);
    });

    it("stops a follower, even if the StatefulSet is unreadable", () => {
        assert.deepEqual(reacts(member(CLAIMED), "STS_SEEN=no; publish_check_as_follower"), ["generation_stop_etcd"]);
        assert.deepEqual(reacts(member(UNCONFIRMED), "publish_check_as_follower"), []);
    });

    it("does not stop the members of the restored cluster", () => {
        const restored = () => member(keys("recover-from", "recovered", "rollback")).has("data/life", REQUEST);
        assert.deepEqual(reacts(restored(), "generation_reconcile"), []);
        assert.deepEqual(reacts(restored(), "publish_check_as_follower"), ["publish_record_agreement"]);
    });
});

describe("the veto period", () => {
    const isSkipped = (state: string[], code = ":") =>
        member(state).succeeds(`${at(1000)}; cluster_state_read; REQUEST='${REQUEST}'; ${code}; veto_period_is_over`);
    const EMPTY = keys("empty-0", "empty-1", "empty-2");

    it("is skipped for a confirmed rollback", () => {
        assert.deepEqual([isSkipped(CLAIMED), isSkipped(UNCONFIRMED)], [true, false]);
    });

    it("is skipped only if every pod has reported an empty volume for this request", () => {
        assert.equal(isSkipped(EMPTY), true);
        for (const i of [0, 1, 2]) {
            const others = EMPTY.filter((_, index) => index !== i);
            assert.deepEqual([isSkipped(others), isSkipped([...others, `empty-${i} 1 earlier a.db`])], [false, false]);
        }
    });

    it("applies while a surplus or a missing pod has not reported, and without replicas", () => {
        for (const code of ["STS_PODS=4", "STS_REPLICAS=4", "STS_REPLICAS=0 STS_PODS=0"]) {
            assert.equal(isSkipped(EMPTY, code), false, code);
        }
    });

    it("gets that report once from each pod without data", () => {
        const reports = (...state: string[]) =>
            new Shell(START, 2)
                .clusterState("formed c1", ...keys("recover-from", ...state))
                .run(
                    `${failing("preflight_recovery")}\npreflight_report_waiting() { :; }\ncluster_state_read\nrestore_or_wait || true`,
                ).out;
        assert.deepEqual([reports(), reports("empty-2")], [[`cluster_state_set empty-2 ${REQUEST}`], []]);
    });
});

describe("a volume from another namespace", () => {
    const WAL = "data/default.etcd/member/wal/0.wal";
    const from = (namespace: string) => member([]).has(WAL).has("data/namespace", namespace);
    const decides = (shell: Shell, code = "") =>
        shell.run(`${failing("should_restore_snapshot", "generation_disk_is_replaceable", "preflight_recovery")}
            ${named("plan_write")}
            fence_await_generation() { :; }
            sleep() { echo waits; exit; }
            ${code}
            decide`);

    it("keeps etcd stopped, and names the namespace and the procedure", () => {
        const shell = from("original");
        const { out, said } = decides(shell);
        assert.deepEqual([out, shell.file(WAL), shell.file("data/namespace")], [["waits"], "yes", "original"]);
        assert.match(
            said,
            /HELD: the volume of set-0 was copied from namespace original\..*'Volumes from another namespace'/,
        );
    });

    it("keeps etcd stopped while the API server is down", () => {
        const { out, said } = decides(from("original"), failing("cluster_state_read"));
        assert.deepEqual(out, ["waits"]);
        assert.match(said, /HELD: the volume of set-0 comes from another namespace, so etcd stays stopped; ConfigMap/);
    });

    it("is not assumed if the volume names this namespace or none", () => {
        assert.deepEqual(
            [decides(from("default")).out, decides(member([]).has(WAL)).out],
            [["plan_write"], ["plan_write"]],
        );
    });

    it("is quarantined once the other members have a quorum", () => {
        const code = "generation_disk_is_replaceable() { :; }\ndata_quarantine() { echo quarantines; exit; }";
        assert.deepEqual(decides(from("original"), code).out, ["quarantines"]);
    });

    it("needs no second check if its data is already superseded", () => {
        assert.deepEqual(
            from("original")
                .has("state/superseded")
                .run("cluster_state_await() { exit; }\nfence_await_namespace\necho returns").out,
            ["returns"],
        );
    });

    it("can be replaced by a restore", () => {
        const { out } = decides(
            from("original"),
            `preflight_recovery() { :; }
            recovery_begin() { : >"$DATA_ROOT/restoring"; }
            restore_resume() { echo restores; exit; }
            ${named("fence_await_generation")}`,
        );
        assert.deepEqual(out, ["restores"]);
    });

    it("blocks a recovery from its data, but not from a snapshot", () => {
        const obstacle = (namespace: string, request: string) =>
            from(namespace)
                .has("secrets/root-password/password")
                .run(`snapshot_file_problem() { :; }\nREQUEST='${request}'\npreflight_obstacle`).out;
        assert.deepEqual(
            [obstacle("original", "0 nonce"), obstacle("original", "0 nonce b.db"), obstacle("default", "0 nonce")],
            [["the data of set-0 comes from another namespace; restore a snapshot of it instead"], [], []],
        );
    });

    it("belongs to this namespace once it has a new member or restored data", () => {
        for (const call of [
            "disk_record_member a0",
            "REQUEST='0 n f'; cluster_state_read; restore_retire_old_data file",
        ]) {
            const shell = from("original");
            shell.run(call);
            assert.equal(shell.file("data/namespace"), "default", call);
        }
    });

    it("can be recognized after the first start on a volume of an older release", () => {
        const shell = new Shell(START)
            .has("data/identity")
            .has("data/ordinal", "0")
            .has("state/plan", "restart\nset-0=url\ntoken");
        shell.run("etcd() { :; }\nreconcile_loop() { :; }\nprocess_stop_reconcile() { :; }\nlaunch_etcd");
        assert.equal(shell.file("data/namespace"), "default");
    });
});
