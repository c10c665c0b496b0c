// The way back to the minor before: who asks etcd for it, what the marker is told, and whom the rollout must not restart yet.
import assert from "assert";

import { Shell } from "../support/shell/functions";

interface Member {
    /** What etcd says of itself; `storage` is missing before 3.6. */
    server: string;
    cluster: string;
    storage?: string;
    leads?: boolean;
    /** Rounds of duties since its start. */
    rounds?: number;
    marker?: string[];
    /** What etcdctl complains of. */
    refuses?: string;
    /** Runs before the look. */
    code?: string;
}

/** One look of a member, with what it asked of etcd and wrote into the marker. */
function looks({
    server,
    cluster,
    storage,
    leads = true,
    rounds = 0,
    marker = [],
    refuses = "",
    code = "",
}: Member): string[] {
    const versions = JSON.stringify({ etcdserver: server, etcdcluster: cluster, storage });
    const { out } = new Shell(["member/start"]).marker("etcd-minor 3.6", ...marker).run(
        `etcd_http_get() { case $1 in */version) echo '${versions}' ;; esac; }
        etcd_ctl() { shift; echo "etcdctl $*" >&3; CTL_ERROR='${refuses}'; [ -z "$CTL_ERROR" ]; }
        exec 3>&1
        IS_LEADER=${leads ? 1 : 0} ROUNDS=${rounds}
        ${code}
        cluster_state_read; downgrade_reconcile`,
    );
    return out;
}

describe("the minor before", () => {
    const newer = { server: "3.7.3", cluster: "3.7.0", storage: "3.7.0" };
    const brought = { ...newer, cluster: "3.6.0", storage: "3.6.0" };

    it("is asked for by the leader, once, and each member says what can read its data", () => {
        assert.deepEqual(looks(newer), [
            "etcdctl downgrade enable 3.6",
            "cluster_state_set downgrade 3.6",
            "cluster_state_set storage-0 3.7",
        ]);
        assert.deepEqual(looks({ ...newer, marker: ["downgrade 3.6", "storage-0 3.7"] }), []);
        assert.deepEqual(looks({ ...newer, leads: false }), ["cluster_state_set storage-0 3.7"]);
        assert.deepEqual(looks({ ...brought, marker: ["downgrade 3.6", "storage-0 3.7"] }), [
            "cluster_state_set storage-0 3.6",
        ]);
    });

    it("is not had where etcd refuses, and the marker says why, without a quote that would end the text", () => {
        const refused = looks({ ...newer, leads: true, refuses: 'Error: etcdserver: "invalid" target' });
        assert.equal(refused[1], "cluster_state_set downgrade not begun: Error: etcdserver: invalid target");
        const begun = looks({ ...newer, refuses: "etcdserver: cluster has a downgrade job in progress" });
        assert.equal(begun[1], "cluster_state_set downgrade 3.6", "somebody asked, and did not live to note it");
    });

    it("is called off when nobody wants it any more, and forgotten when all have it", () => {
        const wanted = { server: "3.6.16", cluster: "3.6.0", storage: "3.6.0" };
        assert.deepEqual(looks(wanted), []);
        assert.deepEqual(looks({ ...wanted, marker: ["downgrade 3.6", "storage-0 3.6"] }), [
            "cluster_state_set downgrade ",
            "cluster_state_set storage-0 ",
        ]);
        const calledOff = ["etcdctl downgrade cancel", "cluster_state_set downgrade "];
        assert.deepEqual(looks({ ...wanted, cluster: "3.5.0", marker: ["downgrade 3.5"] }), calledOff);
        assert.deepEqual(looks({ ...wanted, marker: ["downgrade 3.5"] }), calledOff, "a member was away all the time");
    });

    it("is not forgotten by those that have it already while the leader is newer", () => {
        const first = { server: "3.6.16", cluster: "3.6.0", storage: "3.6.0", leads: false, rounds: 11 };
        assert.deepEqual(looks({ ...first, marker: ["downgrade 3.6"] }), []);
    });

    it("is called off as long as the cluster is older than its members, whatever the marker says", () => {
        const cluster = { server: "3.6.16", cluster: "3.5.0", storage: "3.6.0" };
        assert.deepEqual(looks(cluster), ["etcdctl downgrade cancel"], "one with the older version has led meanwhile");
        const none = { ...cluster, refuses: "etcdserver: no inflight downgrade job" };
        assert.deepEqual(looks(none), ["etcdctl downgrade cancel"], "an upgrade that is half way");
        assert.deepEqual(looks({ ...cluster, server: "3.5.35" }), [], "its etcdctl may know nothing of that");
        assert.deepEqual(looks({ ...cluster, leads: false }), [], "the leader comes first");
        const led = looks({ ...cluster, leads: false, rounds: 11 });
        assert.deepEqual(led, ["etcdctl downgrade cancel"], "by an older one, it may be");
    });

    it("is called off once a minute at most", () => {
        const code = "clock_read() { NOW=$at; }; at=1000; cluster_state_read; downgrade_reconcile; at=1059";
        assert.deepEqual(looks({ server: "3.6.16", cluster: "3.5.0", code }), ["etcdctl downgrade cancel"]);
    });

    it("stays in the marker until etcd has called it off, or knows of none", () => {
        const begun = { server: "3.6.16", cluster: "3.6.0", marker: ["downgrade 3.5"] };
        assert.deepEqual(looks({ ...begun, refuses: "no leader" }), ["etcdctl downgrade cancel"]);
        assert.deepEqual(looks({ ...begun, refuses: "no inflight downgrade job" }), [
            "etcdctl downgrade cancel",
            "cluster_state_set downgrade ",
        ]);
    });

    it("is not asked for where the cluster has never left it", () => {
        assert.deepEqual(looks(brought), ["cluster_state_set storage-0 3.6"]);
    });

    it("is not forgotten while etcd is silent, or it is not known which minor is wanted", () => {
        for (const code of ["etcd_http_get() { return 1; }", 'sed -i /etcd-minor/d "$STATE_DIR/cluster-state"']) {
            assert.deepEqual(looks({ ...brought, marker: ["storage-0 3.6"], code }), [], code);
        }
    });

    it("may hold data of the v2 API, which a member of 3.6 does not", () => {
        const served = { cluster: "3.5.0", leads: false, marker: ["v2-0 served"] };
        assert.deepEqual(looks({ ...served, server: "3.5.35" }), ["cluster_state_set v2-0 unchecked"]);
        assert.deepEqual(looks({ ...served, server: "3.6.16" }), ["cluster_state_set v2-0 "]);
    });

    it("counts minors as numbers", () => {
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
    const waits = (server: string, cluster: string, ...marker: string[]) => {
        const metrics = `etcd_server_version{server_version="${server}"} 1\\netcd_cluster_version{cluster_version="${cluster}"} 1\\n`;
        return new Shell(["rollout/rollout"])
            .marker("etcd-minor 3.6", ...marker)
            .run(`etcd_http_get() { printf '${metrics}'; }; cluster_state_read; version_unreadable_data 1 2`)
            .out.join();
    };

    it("restarts nobody with an older minor that could not read the data", () => {
        const text = (ordinal: number, why = "") => `the data of set-${ordinal} cannot be read by etcd 3.6 yet${why}; `;
        assert.equal(waits("3.7.3", "3.7"), text(1) + text(2));
        assert.equal(waits("3.7.3", "3.6", "downgrade 3.6", "storage-1 3.6"), text(2, " (downgrade: 3.6)"));
        assert.equal(
            waits("3.7.3", "3.7", "downgrade not begun: no"),
            text(1, " (downgrade: not begun: no)") + text(2, " (downgrade: not begun: no)"),
        );
        assert.equal(waits("3.7.3", "3.6", "downgrade 3.6", "storage-1 3.6", "storage-2 3.6"), "");
        assert.equal(waits("3.7.3", "3.6", "storage-2 3.6"), text(1), "the cluster has the version before its data");
    });

    it("takes an upgrade back that has not reached all members, and never waits on the way up", () => {
        assert.equal(waits("3.7.3", "3.6", "storage-1 3.6", "storage-2 3.6"), "");
        assert.equal(waits("3.5.35", "3.5"), "");
        assert.equal(waits("3.6.12", "3.6"), "");
    });
});
