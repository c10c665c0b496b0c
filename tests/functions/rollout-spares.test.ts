// Members that the rollout spares when in doubt: the desired etcd may not read their data, or their vote may be needed.
import assert from "node:assert/strict";

import { learner, Shell, voter } from "../support/shell/functions";

describe("an unready pod whose vote is not needed", () => {
    const SILENT = "return 1";
    const versions = (server: string, cluster: string) =>
        `echo 'etcd_server_version{server_version="${server}"} 1'; echo 'etcd_cluster_version{cluster_version="${cluster}"} 1'`;
    const isReplaced = (metrics: string, ...clusterState: string[]) => {
        const { status, out, said } = new Shell(["rollout/rollout"])
            .has("state/pods", "1 u1 old False yes")
            .clusterState(...clusterState)
            .run(
                `UNREADY_SECONDS=0; restart_is_safe() { :; }; etcd_http_get() { ${metrics}; }; cluster_state_read; restart_pick_unready 1`,
            );
        assert.deepEqual([status, said], [0, ""]);
        return out.includes("1");
    };

    it("is kept if silent during a downgrade, unless it has published that its data is readable", () => {
        assert.equal(isReplaced(SILENT, "etcd-minor 3.6", "downgrade 3.6", "storage-1 3.7"), false);
        assert.equal(isReplaced(SILENT, "etcd-minor 3.6", "downgrade 3.6", "storage-1 3.6"), true);
    });

    it("is replaced if silent when there is no downgrade or no desired minor version", () => {
        assert.equal(isReplaced(SILENT, "etcd-minor 3.6"), true);
        assert.equal(isReplaced(SILENT, "downgrade 3.6", "storage-1 3.7"), true);
    });

    it("is kept while the cluster version is the newer one, whatever storage version it published", () => {
        assert.equal(isReplaced(versions("3.7.3", "3.7"), "etcd-minor 3.6", "storage-1 3.6"), false);
    });

    it("is judged by the cluster version alone before 3.6, which has no storage version", () => {
        assert.equal(isReplaced(versions("3.5.35", "3.4"), "etcd-minor 3.4"), true);
        assert.equal(isReplaced(versions("3.5.35", "3.5"), "etcd-minor 3.4"), false);
    });

    it("is kept when it holds v2 data that would keep the desired etcd from starting", () => {
        assert.equal(isReplaced(SILENT, "etcd-minor 3.6", "v2-1 detected custom content"), false);
    });
});

describe("a member while only one other member serves", () => {
    const isSafe = (list: string[]) =>
        new Shell(["rollout/rollout"]).succeeds(
            'etcd_serving() { echo 2; }; etcd_ask_others() { [ -n "$LIST" ]; }; restart_is_safe 1',
            list,
        );
    const others = [voter(0), voter(2), voter(3)];

    it("is safe to restart only if the member list shows that it is not a voter", () => {
        assert.equal(isSafe(others), true);
        assert.equal(isSafe([...others, learner(1)]), true);
        assert.equal(isSafe([...others, voter(1)]), false);
        assert.equal(isSafe([]), false, "the member list is unreadable");
    });
});

describe("a silent member without a quorum while the new revision does not start", () => {
    it("is kept for as long as its container runs", () => {
        const isSafe = (runs: string) =>
            new Shell(["rollout/rollout"])
                .has("state/pods", `1 u1 old False ${runs}\n2 u2 new False no`)
                .has("state/unready-u1", `1000 ${runs}`)
                .succeeds("REVISION=new; clock_read() { NOW=9000; }; etcd_http_get() { return 1; }; restart_is_safe 1");
        assert.deepEqual(["yes", "no"].map(isSafe), [false, true]);
    });

    it("is replaced at once if it lacks its image", () => {
        const isSafe = (runs: string, cause: string) =>
            new Shell(["rollout/rollout"])
                .has("state/pods", `1 u1 old False ${runs}\n2 u2 new False no`)
                .has("state/causes", `1 ${cause} wait text`)
                .succeeds("REVISION=new; etcd_http_get() { return 1; }; restart_is_safe 1");
        assert.deepEqual([isSafe("no", "image"), isSafe("yes", "image"), isSafe("no", "start")], [true, false, false]);
    });
});
