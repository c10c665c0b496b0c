// How member/start.sh handles a restore request: which pod restores the snapshot, when, and which pods wait for it.
import assert from "node:assert/strict";

import { Shell } from "../support/shell/functions";

const START = ["member/start"];
const WAL = "data/default.etcd/member/wal/0.wal";
const REQUEST = "recover-from 1 a f";

describe("data on which etcd cannot start", () => {
    const shouldRestore = (files: string[], state = ["formed id", REQUEST], code = ":") => {
        const shell = new Shell(START, 1).clusterState(...state);
        files.forEach((file) => shell.has(file));
        return shell.succeeds(`preflight_recovery() { :; }; ${code}; should_restore_snapshot`);
    };
    const exited = ["state/exited", WAL];

    it("is replaced by the requested snapshot", () => {
        assert.equal(shouldRestore(exited), true);
    });

    it("is kept unless etcd has exited, a snapshot is requested and the preflight check passes", () => {
        assert.equal(shouldRestore([WAL]), false);
        assert.equal(shouldRestore(["state/exited"]), false, "without data there is no hurry");
        assert.equal(shouldRestore([...exited, "data/restoring"]), false, "it is being restored already");
        assert.equal(
            shouldRestore(exited, ["formed id", "recover-from 1 a"]),
            false,
            "the request is for its own data",
        );
        assert.equal(shouldRestore(exited, ["formed id", REQUEST, "recovered 1 a f"]), false);
        assert.equal(shouldRestore(exited, ["formed id"]), false);
        assert.equal(
            shouldRestore(exited, ["formed id", REQUEST], "cluster_state_read; cluster_state_read() { return 1; }"),
            false,
        );
        assert.equal(shouldRestore(exited, ["formed id", REQUEST], "preflight_recovery() { return 1; }"), false);
    });
});

describe("member/start.sh runs a restore", () => {
    const decide = (code: string, ...files: string[]) => {
        const shell = new Shell(START, 1).clusterState("formed id", REQUEST);
        files.forEach((file) => shell.has(file));
        const { out } = shell.run(
            `preflight_recovery() { REQUEST='1 a f'; }
            restore_resume() {
                echo "restores $(file_read "$DATA_ROOT/restoring")"
                rm "$DATA_ROOT/restoring"
                disk_has_wal() { :; }
            }
            data_member_was_removed() { return 1; }
            start_without_data() { echo starts; echo new >"$STATE_DIR/plan"; }
            plan_write() { echo "plan $1"; }
            ${code}
            decide`,
        );
        return out;
    };

    it("that replaces data on which etcd does not start", () => {
        assert.deepEqual(decide("", WAL, "state/exited"), ["restores 1 a f", "plan restart"]);
        assert.deepEqual(decide("", WAL), ["plan restart"], "etcd is tried first");
    });

    it("that was begun earlier", () => {
        assert.deepEqual(decide("", "data/restoring"), ["restores yes", "plan restart"]);
        assert.deepEqual(decide(""), ["starts"]);
    });

    it("that begins while the pod waits without data", () => {
        const begins = 'start_without_data() { echo begins; recovery_begin; }\nREQUEST="1 a f"';
        assert.deepEqual(decide(begins), ["begins", "restores 1 a f", "plan restart"]);
    });
});

describe("a pod without data", () => {
    const start = (state: string[], code: string, ...files: string[]) => {
        const shell = new Shell(START, 1).clusterState(...state);
        files.forEach((file) => shell.has(file));
        const { out } = shell.run(
            `preflight_recovery() { return 1; }
            recovery_begin() { echo begins; }
            preflight_report_waiting() { echo "awaits $1"; }
            report_empty() { :; }
            bootstrap_init_cluster_state() { echo initializes; }
            join_step() { echo joins; }
            bootstrap_step() { echo bootstraps; }
            ${code}
            start_without_data || echo again`,
        );
        return out.join(" ");
    };

    const REPORTS = "cluster_state_set empty-1 1 a f";

    it("restores the requested snapshot, whether or not the cluster was ever bootstrapped", () => {
        for (const state of [
            [REQUEST, "initialClusterSize 3"],
            [REQUEST, "formed id"],
        ]) {
            assert.equal(start(state, "preflight_recovery() { :; }"), `${REPORTS} begins`);
        }
    });

    it("neither joins nor bootstraps while a restore is requested, and reports what it waits for", () => {
        for (const state of [
            [REQUEST, "initialClusterSize 3"],
            [REQUEST, "formed id"],
        ]) {
            const unread = 'preflight_recovery() { rm -f "$STATE_DIR/cluster-state.$$"; return 1; }';
            assert.equal(start(state, unread), `${REPORTS} awaits 1 a f again`);
            assert.equal(start(state, "", "state/recovery-since"), `${REPORTS} again`, "the status is already set");
        }
    });

    it("is not blocked by a request that is finished or needs no snapshot", () => {
        assert.equal(start([REQUEST, "recovered 1 a f", "formed id"], ""), "joins");
        assert.equal(start([REQUEST, "recovery-refused 1 a f", "initialClusterSize 3"], ""), "bootstraps");
        assert.equal(start(["recover-from 1 a", "formed id"], ""), "joins");
        assert.equal(start(["formed id"], "preflight_recovery() { echo considers; }"), "joins");
    });

    it("initializes a new ConfigMap before it considers any request", () => {
        assert.equal(start([REQUEST], ""), "initializes again");
    });

    it("reports its empty disk before a snapshot bootstraps a cluster", () => {
        const unreported = "report_empty() { return 1; }\npreflight_recovery() { :; }";
        assert.equal(start([REQUEST, "initialClusterSize 3"], unreported), "again");
        assert.equal(start([REQUEST, "formed id"], unreported), `${REPORTS} begins`);
    });

    it("restores only when every disk is reported empty and no PVC is left from a larger cluster", () => {
        const disksAreEmpty = (code: string, ...lines: string[]) =>
            new Shell(START, 1)
                .clusterState("initialClusterSize 3", ...lines)
                .succeeds(
                    `report_unreported_pvcs() { :; }\n${code}\ncluster_state_read\nREQUEST='1 a f'\npreflight_disks_are_empty`,
                );
        const empty = ["member-0 empty a", "member-1 empty b", "member-2 empty c"];
        assert.equal(disksAreEmpty("", ...empty), true);
        assert.equal(disksAreEmpty("", ...empty.slice(1)), false);
        assert.equal(disksAreEmpty("", ...empty.slice(1), "member-0 data x"), false);
        assert.equal(
            disksAreEmpty("", ...empty.slice(1), "member-0 started a"),
            false,
            "a cluster may have been bootstrapped there",
        );
        assert.equal(disksAreEmpty("report_unreported_pvcs() { echo one; }", ...empty), false);
        assert.equal(disksAreEmpty("", "formed id"), true, "a recovery is not a bootstrap");
        const own = `report_unreported_pvcs() { :; }\ncluster_state_read\nREQUEST='1 a'\npreflight_disks_are_empty`;
        assert.equal(new Shell(START, 1).clusterState("initialClusterSize 3").succeeds(own), true, "its own data");
    });
});
