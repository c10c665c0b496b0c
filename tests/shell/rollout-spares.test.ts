// Whom the rollout spares where little is known: members whose data the wanted etcd may not read, and votes that may be needed.
import assert from "assert";

import { learner, Shell, voter } from "../support/shell/functions";

describe("a sick pod whose vote can be done without", () => {
    const SILENT = "return 1";
    const runs = (server: string, cluster: string) =>
        `echo 'etcd_server_version{server_version="${server}"} 1'; echo 'etcd_cluster_version{cluster_version="${cluster}"} 1'`;
    const goes = (metrics: string, ...marker: string[]) => {
        const { status, out, said } = new Shell(["rollout/rollout"])
            .has("state/pods", "1 u1 old False yes")
            .marker(...marker)
            .run(
                `UNREADY_SECONDS=0; restart_is_safe() { :; }; etcd_http_get() { ${metrics}; }; cluster_state_read; restart_pick_unready 1`,
            );
        assert.deepEqual([status, said], [0, ""]);
        return out.includes("1");
    };

    it("stays during a downgrade, when it is silent, unless it has said that its data can be read", () => {
        assert.equal(goes(SILENT, "etcd-minor 3.6", "downgrade 3.6", "storage-1 3.7"), false);
        assert.equal(goes(SILENT, "etcd-minor 3.6", "downgrade 3.6", "storage-1 3.6"), true);
    });

    it("goes, when it is silent, where no downgrade is begun or no minor is wanted", () => {
        assert.equal(goes(SILENT, "etcd-minor 3.6"), true);
        assert.equal(goes(SILENT, "downgrade 3.6", "storage-1 3.7"), true);
    });

    it("stays while its cluster is of the newer minor, whatever it once said of its data", () => {
        assert.equal(goes(runs("3.7.3", "3.7"), "etcd-minor 3.6", "storage-1 3.6"), false);
    });

    it("goes by the version of its cluster alone before 3.6, where etcd says nothing of its data", () => {
        assert.equal(goes(runs("3.5.35", "3.4"), "etcd-minor 3.4"), true);
        assert.equal(goes(runs("3.5.35", "3.5"), "etcd-minor 3.4"), false);
    });

    it("stays when it holds data of the v2 API, beside which the wanted etcd would not start", () => {
        assert.equal(goes(SILENT, "etcd-minor 3.6", "v2-1 detected custom content"), false);
    });
});

describe("a member beside which only one other is seen to serve", () => {
    const dispensable = (list: string[]) =>
        new Shell(["rollout/rollout"]).succeeds(
            'etcd_serving() { echo 2; }; etcd_ask_others() { [ -n "$LIST" ]; }; restart_is_safe 1',
            list,
        );
    const others = [voter(0), voter(2), voter(3)];

    it("can be done without only when the list shows that it has no vote", () => {
        assert.equal(dispensable(others), true);
        assert.equal(dispensable([...others, learner(1)]), true);
        assert.equal(dispensable([...others, voter(1)]), false);
        assert.equal(dispensable([]), false, "nobody tells the list");
    });
});

describe("a silent member, without a quorum and while the newest revision does not start,", () => {
    it("stays as long as its container runs, however long that is", () => {
        const dispensable = (runs: string) =>
            new Shell(["rollout/rollout"])
                .has("state/pods", `1 u1 old False ${runs}\n2 u2 new False no`)
                .has("state/unready-u1", `1000 ${runs}`)
                .succeeds("REVISION=new; clock_read() { NOW=9000; }; etcd_http_get() { return 1; }; restart_is_safe 1");
        assert.deepEqual(["yes", "no"].map(dispensable), [false, true]);
    });
});
