// What the duties leave out of a round, when they look at the marker, and what they say without a leader.
import assert from "assert";

import { Shell } from "../support/shell/functions";
import { at, failing, named } from "../support/shell/stubs";

const START = ["member/start"];

describe("the duties of a member with a leader", () => {
    const round = (code: string) =>
        new Shell(START).run(`etcd_read_metrics() { HAS_LEADER=1; }
            publish_bootstrapped() { :; }; auth_verify() { :; }; epoch_reconcile() { :; }; address_update_peer_url() { :; }; surplus_reconcile() { :; }
            reconcile_peer_is_missing() { return 1; }
            ${named("publish_reconcile", "downgrade_reconcile", "join_promote", "reconcile_stuck_learner")}
            ${code}
            reconcile_round`).out;

    it("act on the marker only in a round that has read it", () => {
        assert.deepEqual(round("cluster_state_read() { :; }"), ["publish_reconcile", "downgrade_reconcile"]);
        assert.deepEqual(round(failing("cluster_state_read")), []);
    });

    it("look for a way out only for a learner that does not get on", () => {
        assert.deepEqual(round("IS_LEARNER=1"), ["join_promote"]);
        assert.deepEqual(round(`IS_LEARNER=1\n${failing("join_promote")}`), ["reconcile_stuck_learner"]);
    });

    const looks = (code: string) =>
        new Shell(START).run(
            `reconcile_peer_is_missing() { :; }\n${named("cluster_state_read_with_statefulset")}\n${code}\n${at(1000)}\nreconcile_poll\n${at(1002)}\nreconcile_poll`,
        ).out.length;

    it("read the marker again at the next round when it could not be read", () => {
        assert.equal(looks(""), 1);
        assert.equal(looks("cluster_state_read_with_statefulset() { echo tries; return 1; }"), 2);
    });

    it("never read it less often because a member is missing", () => {
        assert.equal(looks("VETO_SECONDS=5"), 2);
    });
});

describe("the duties of a member without a leader", () => {
    const pod = () => new Shell(START).marker("formed c1");

    it("tell of refused certificates, for which they ask twice a minute", () => {
        const { out } = pod().run(`cluster_state_read
            expiry_tls_error() { echo "x509 at $NOW"; }
            log_status() { echo "$*"; }
            ${[1000, 1029, 1030].map((second) => `${at(second)}\nreconcile_report_leaderless`).join("\n")}`);
        assert.deepEqual(
            out.map((line) => /members refuse certificates \(x509 at (\d+)\).*nothing to recover/.exec(line)?.[1]),
            ["1000", "1000", "1030"],
        );
    });

    it("leave the status to preStop when the member leaves", () => {
        assert.deepEqual(pod().has("state/leaving").run("cluster_state_read\nreconcile_report_leaderless"), {
            status: 0,
            out: [],
            said: "",
        });
    });

    it("step aside only for a life that the marker names", () => {
        const looks = (cluster: string) =>
            pod()
                .has("data/cluster-id", cluster)
                .run(
                    `${failing("preflight_recovery", "data_member_is_unlisted")}\n${named("generation_stop_etcd")}\ngeneration_is_superseded() { :; }\ncluster_state_read\nreconcile_try_remediation`,
                ).out;
        assert.deepEqual([looks("c0"), looks("c1")], [["generation_stop_etcd"], []]);
    });
});
