// Downgrades: which member asks etcd for one, what members publish, and which pods the rollout must not restart yet.
import assert from "node:assert/strict";

import { Shell } from "../support/shell/functions";

interface Member {
    /** The versions that etcd reports; `storage` is missing before 3.6. */
    server: string;
    cluster: string;
    storage?: string;
    isLeader?: boolean;
    /** Reconcile rounds since etcd started. */
    rounds?: number;
    state?: string[];
    /** The error that etcdctl returns. */
    error?: string;
    /** Shell code that runs before the step. */
    code?: string;
}

/** Runs one step, and returns the etcdctl calls and ConfigMap writes. */
function reconcile({
    server,
    cluster,
    storage,
    isLeader = true,
    rounds = 0,
    state = [],
    error = "",
    code = "",
}: Member): string[] {
    const versions = JSON.stringify({ etcdserver: server, etcdcluster: cluster, storage });
    const { out } = new Shell(["member/start"]).clusterState("etcd-minor 3.6", ...state).run(
        `etcd_http_get() { case $1 in */version) echo '${versions}' ;; esac; }
        etcd_ctl() { shift; echo "etcdctl $*" >&3; CTL_ERROR='${error}'; [ -z "$CTL_ERROR" ]; }
        exec 3>&1
        IS_LEADER=${isLeader ? 1 : 0} ROUNDS=${rounds}
        ${code}
        cluster_state_read; downgrade_reconcile`,
    );
    return out;
}

describe("a downgrade", () => {
    const newer = { server: "3.7.3", cluster: "3.7.0", storage: "3.7.0" };
    const converted = { ...newer, cluster: "3.6.0", storage: "3.6.0" };

    it("is enabled once by the leader, and each member publishes its storage version", () => {
        assert.deepEqual(reconcile(newer), [
            "etcdctl downgrade enable 3.6",
            "cluster_state_set downgrade 3.6",
            "cluster_state_set storage-0 3.7",
        ]);
        assert.deepEqual(reconcile({ ...newer, state: ["downgrade 3.6", "storage-0 3.7"] }), []);
        assert.deepEqual(reconcile({ ...newer, isLeader: false }), ["cluster_state_set storage-0 3.7"]);
        assert.deepEqual(reconcile({ ...converted, state: ["downgrade 3.6", "storage-0 3.7"] }), [
            "cluster_state_set storage-0 3.6",
        ]);
    });

    it("publishes the reason when etcd refuses it, without quotes that would break the JSON", () => {
        const refused = reconcile({ ...newer, isLeader: true, error: 'Error: etcdserver: "invalid" target' });
        assert.equal(refused[1], "cluster_state_set downgrade not begun: Error: etcdserver: invalid target");
        const begun = reconcile({ ...newer, error: "etcdserver: cluster has a downgrade job in progress" });
        assert.equal(
            begun[1],
            "cluster_state_set downgrade 3.6",
            "a member enabled it and was killed before publishing that",
        );
    });

    it("is cancelled when it is withdrawn, and cleared when all members run the target version", () => {
        const desired = { server: "3.6.16", cluster: "3.6.0", storage: "3.6.0" };
        assert.deepEqual(reconcile(desired), []);
        assert.deepEqual(reconcile({ ...desired, state: ["downgrade 3.6", "storage-0 3.6"] }), [
            "cluster_state_set downgrade ",
            "cluster_state_set storage-0 ",
        ]);
        const cancelled = ["etcdctl downgrade cancel", "cluster_state_set downgrade "];
        assert.deepEqual(reconcile({ ...desired, cluster: "3.5.0", state: ["downgrade 3.5"] }), cancelled);
        assert.deepEqual(
            reconcile({ ...desired, state: ["downgrade 3.5"] }),
            cancelled,
            "a member was down throughout",
        );
    });

    it("is not cleared by downgraded members while the leader is still newer", () => {
        const first = { server: "3.6.16", cluster: "3.6.0", storage: "3.6.0", isLeader: false, rounds: 11 };
        assert.deepEqual(reconcile({ ...first, state: ["downgrade 3.6"] }), []);
    });

    it("is cancelled while the cluster version is below the members' version, whatever the ConfigMap says", () => {
        const cluster = { server: "3.6.16", cluster: "3.5.0", storage: "3.6.0" };
        assert.deepEqual(reconcile(cluster), ["etcdctl downgrade cancel"], "an older member was the leader in between");
        const none = { ...cluster, error: "etcdserver: no inflight downgrade job" };
        assert.deepEqual(reconcile(none), ["etcdctl downgrade cancel"], "an upgrade is in progress");
        assert.deepEqual(reconcile({ ...cluster, server: "3.5.35" }), [], "its etcdctl may lack the command");
        assert.deepEqual(reconcile({ ...cluster, isLeader: false }), [], "the leader acts first");
        const follower = reconcile({ ...cluster, isLeader: false, rounds: 11 });
        assert.deepEqual(follower, ["etcdctl downgrade cancel"], "the leader may run an older version");
    });

    it("is cancelled at most once a minute", () => {
        const code = "clock_read() { NOW=$at; }; at=1000; cluster_state_read; downgrade_reconcile; at=1059";
        assert.deepEqual(reconcile({ server: "3.6.16", cluster: "3.5.0", code }), ["etcdctl downgrade cancel"]);
    });

    it("stays in the ConfigMap until etcd has cancelled it or reports that none is in progress", () => {
        const begun = { server: "3.6.16", cluster: "3.6.0", state: ["downgrade 3.5"] };
        assert.deepEqual(reconcile({ ...begun, error: "no leader" }), ["etcdctl downgrade cancel"]);
        assert.deepEqual(reconcile({ ...begun, error: "no inflight downgrade job" }), [
            "etcdctl downgrade cancel",
            "cluster_state_set downgrade ",
        ]);
    });

    it("is not enabled when the cluster version is already the target", () => {
        assert.deepEqual(reconcile(converted), ["cluster_state_set storage-0 3.6"]);
    });

    it("is not cleared while etcd does not answer or the desired minor is unknown", () => {
        for (const code of ["etcd_http_get() { return 1; }", 'sed -i /etcd-minor/d "$STATE_DIR/cluster-state"']) {
            assert.deepEqual(reconcile({ ...converted, state: ["storage-0 3.6"], code }), [], code);
        }
    });

    it("keeps the v2 status of a 3.5 member, and clears that of a 3.6 member", () => {
        const served = { cluster: "3.5.0", isLeader: false, state: ["v2-0 served"] };
        assert.deepEqual(reconcile({ ...served, server: "3.5.35" }), ["cluster_state_set v2-0 unchecked"]);
        assert.deepEqual(reconcile({ ...served, server: "3.6.16" }), ["cluster_state_set v2-0 "]);
    });

    it("compares minor versions numerically", () => {
        const older = (a: string, b: string) =>
            new Shell(["member/start"]).succeeds(`text_is_older_minor '${a}' '${b}'`);
        assert.equal(older("3.9", "3.10"), true);
        assert.equal(older("3.10", "3.9"), false);
        assert.equal(older("3.10", "4.0"), true);
        assert.equal(older("3.6", "3.6"), false);
        assert.equal(older("", "3.6"), false);
        assert.equal(older("3.6", ""), false);
    });
});

describe("the rollout", () => {
    const blockers = (server: string, cluster: string, ...state: string[]) => {
        const metrics = `etcd_server_version{server_version="${server}"} 1\\netcd_cluster_version{cluster_version="${cluster}"} 1\\n`;
        return new Shell(["rollout/rollout"])
            .clusterState("etcd-minor 3.6", ...state)
            .run(`etcd_http_get() { printf '${metrics}'; }; cluster_state_read; version_unreadable_data 1 2`)
            .out.join();
    };

    it("restarts no pod with an older minor that cannot read its data yet", () => {
        const text = (ordinal: number, why = "") => `the data of set-${ordinal} cannot be read by etcd 3.6 yet${why}; `;
        assert.equal(blockers("3.7.3", "3.7"), text(1) + text(2));
        assert.equal(blockers("3.7.3", "3.6", "downgrade 3.6", "storage-1 3.6"), text(2, " (downgrade: 3.6)"));
        assert.equal(
            blockers("3.7.3", "3.7", "downgrade not begun: no"),
            text(1, " (downgrade: not begun: no)") + text(2, " (downgrade: not begun: no)"),
        );
        assert.equal(blockers("3.7.3", "3.6", "downgrade 3.6", "storage-1 3.6", "storage-2 3.6"), "");
        assert.equal(
            blockers("3.7.3", "3.6", "storage-2 3.6"),
            text(1),
            "the cluster version changes before the storage version",
        );
    });

    it("reverts a partial upgrade, and never waits during an upgrade", () => {
        assert.equal(blockers("3.7.3", "3.6", "storage-1 3.6", "storage-2 3.6"), "");
        assert.equal(blockers("3.5.35", "3.5"), "");
        assert.equal(blockers("3.6.12", "3.6"), "");
    });
});
