// Recovery requests: what blocks one, what a veto leaves behind, and what is recorded on completion.
import assert from "node:assert/strict";

import { Shell } from "../support/shell/functions";
import { failing, named } from "../support/shell/stubs";

const START = ["member/start"];
const WAL = "data/default.etcd/member/wal/0.wal";
const NOTHING = { status: 0, out: [], said: "" };

describe("a recovery request", () => {
    it("is not vetoed once it is complete", () => {
        const shell = new Shell(START)
            .has("data/life", "0 a")
            .clusterState("formed c1", "recover-from 0 a", "recovered 0 a");
        assert.deepEqual(shell.run("etcd_http_get() { :; }\ncluster_state_read\nveto_recovery"), NOTHING);
    });

    it("is not claimed again once it is complete", () => {
        const shell = new Shell(START).clusterState("formed c1", "recover-from 0 a", "recovered 0 a");
        assert.equal(
            shell.succeeds(`${failing("etcd_http_get")}\nsleep() { exit; }\nREQUEST='0 a'\nrecovery_claim`),
            false,
        );
    });

    it("is not reported as blocked while migrate from uploads its snapshot", () => {
        const { out, said } = new Shell(START).clusterState("initialClusterSize 1", "recover-from 0 a migrate-from.db")
            .run(`
            ${failing("etcd_http_get")}
            ${named("preflight_publish_obstacle", "preflight_obstacle")}
            preflight_disks_are_empty() { :; }
            preflight_recovery || echo waits`);
        assert.deepEqual(out, ["waits"]);
        assert.match(said, /WAITING for the snapshot of etcd-cluster migrate from/);
    });

    it("does not create a cluster from a snapshot while another disk holds data", () => {
        const { out, said } = new Shell(START)
            .clusterState(
                "initialClusterSize 3",
                "recover-from 0 a f",
                "member-0 empty n",
                "member-1 empty o",
                "member-2 data x",
            )
            .run(
                `${failing("etcd_http_get")}\nkube() { :; }\npreflight_obstacle() { :; }\n${named("veto_period_is_over")}\npreflight_recovery || echo waits`,
            );
        assert.deepEqual(out, ["waits"]);
        assert.match(said, /WAITING to restore f: ordinal 2 holds data of this cluster/);
    });

    it("has its snapshot problem cleared only when the file is replaced", () => {
        const after = (code: string) =>
            new Shell(START)
                .has("secrets/root-password/password")
                .has("data/f")
                .clusterState("recovery-hold 0 a f: damaged").run(`snapshot_file_problem() { :; }
                    snapshot_file_fingerprint "$DATA_ROOT/f" >"$STATE_DIR/snapshot-mark"
                    REQUEST='0 a f'
                    cluster_state_read
                    ${code}
                    preflight_obstacle`).out;
        assert.deepEqual(after('echo longer >"$DATA_ROOT/f"'), ["cluster_state_set recovery-hold "]);
        assert.deepEqual(after(""), []);
        assert.deepEqual(after('rm "$DATA_ROOT/f"'), []);
    });

    it("can be withdrawn while the old data is still beside the restored data", () => {
        const shell = new Shell(START).has("data/restored/db");
        assert.equal(shell.succeeds("recovery_is_irreversible"), true);
        assert.equal(shell.has(WAL).succeeds("recovery_is_irreversible"), false);
    });
});

describe("a recovery that was refused after etcd had started alone", () => {
    const refused = () =>
        new Shell(START)
            .has("data/recovering", "0 a")
            .has("data/forced")
            .clusterState("formed c1", "recover-from 0 a", "recovery-refused 0 a");

    it("is cancelled when a quorum serves, and keeps the data that a killed run quarantined", () => {
        const shell = refused().has("data/set-aside/db", "old");
        const { out, said, status } = shell.run(
            `etcd_ask_others() { :; }\n${failing("etcd_http_get")}\nsleep() { exit 1; }\nfence_confirm_recovery`,
        );
        assert.deepEqual([out, status], [[], 0]);
        assert.match(said, /^.* was refused and a quorum is serving.*\n$/);
        assert.deepEqual([shell.file("data/set-aside/db"), shell.file("data/recovering")], ["old", undefined]);
    });

    it("leaves the status to a new pending request", () => {
        const shell = refused().has("state/recovery-since");
        assert.deepEqual(
            shell.run(`${failing("etcd_ask_others", "preflight_recovery")}\ncluster_state_read\nfence_after_veto`),
            NOTHING,
        );
    });
});

describe("a completed recovery", () => {
    it("is not published before the disk has that generation", () => {
        const shell = new Shell(START).has("data/unnoted", "0 a").clusterState("formed c1", "recovery-begun 0 a");
        assert.deepEqual(shell.run("cluster_state_read\nrecovery_publish"), NOTHING);
    });

    it("deletes a backup only if the program fetched it for that request", () => {
        const shell = new Shell(START).has("data/backup-a.db").has("data/f");
        const left = (request: string) => shell.run(`recovery_delete_fetched_backup '${request}'\nls "$DATA_ROOT"`).out;
        assert.deepEqual(left("0 a f"), ["backup-a.db", "f"]);
        assert.deepEqual(left("0 a backup-a.db"), ["f"]);
    });
});
