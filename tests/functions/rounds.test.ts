// Which steps the reconcile loop skips, when it polls the cluster-state ConfigMap, and what it reports without a leader.
import assert from "node:assert/strict";

import { Shell } from "../support/shell/functions";
import { at, failing, named } from "../support/shell/stubs";

const START = ["member/start"];

describe("a member with a leader", () => {
    const round = (code: string) =>
        new Shell(START).run(`etcd_read_metrics() { HAS_LEADER=1; }
            publish_bootstrapped() { :; }; auth_verify() { :; }; epoch_reconcile() { :; }; address_update_peer_url() { :; }; scale_down_reconcile() { :; }
            reconcile_peer_is_missing() { return 1; }
            ${named("publish_reconcile", "streams_reconcile", "downgrade_reconcile", "join_promote", "reconcile_stuck_learner")}
            ${code}
            reconcile_round`).out;

    it("acts on the ConfigMap only in a round that has read it", () => {
        assert.deepEqual(round("cluster_state_read() { :; }"), [
            "publish_reconcile",
            "streams_reconcile",
            "downgrade_reconcile",
        ]);
        assert.deepEqual(round(failing("cluster_state_read")), []);
    });

    it("only replaces the password while the data is inherited", () => {
        assert.deepEqual(round(`INHERITED=volume\n${named("inherit_finish", "cluster_state_read")}`), [
            "inherit_finish",
        ]);
    });

    it("tries remediation only as a learner that is not promoted", () => {
        assert.deepEqual(round("IS_LEARNER=1"), ["join_promote"]);
        assert.deepEqual(round(`IS_LEARNER=1\n${failing("join_promote")}`), ["reconcile_stuck_learner"]);
    });

    const pollCount = (code: string) =>
        new Shell(START).run(
            `reconcile_peer_is_missing() { :; }\n${named("cluster_state_read_with_statefulset")}\n${code}\n${at(1000)}\nreconcile_poll\n${at(1002)}\nreconcile_poll`,
        ).out.length;

    it("reads the ConfigMap again in the next round after a failed read", () => {
        assert.equal(pollCount(""), 1);
        assert.equal(pollCount("cluster_state_read_with_statefulset() { echo tries; return 1; }"), 2);
    });

    it("polls in every round, and has more rounds, while a rollback has stopped the writes", () => {
        const alarm = (id: string, value: number) =>
            `echo 'etcd_debugging_server_alarms{alarm_type="NOSPACE",server_id="${id}"} ${value}' >"$SCRATCH_DIR/metrics.$$"`;
        assert.deepEqual([alarm("1", 1), alarm("1", 0), alarm("a1", 1)].map(pollCount), [2, 1, 1]);
        const pause = (code: string) => new Shell(START).run(`${code}\nreconcile_idle_seconds`).out.join();
        assert.deepEqual([alarm("1", 1), alarm("1", 0)].map(pause), ["0.5", "5"]);
    });

    it("never polls less often because a member is missing", () => {
        assert.equal(pollCount("VETO_POLL_SECONDS=2"), 2);
    });
});

describe("a member without a leader", () => {
    const pod = () => new Shell(START).clusterState("formed c1");

    it("reports rejected certificates, which it checks twice a minute", () => {
        const { out } = pod().run(`cluster_state_read
            expiry_tls_error() { echo "x509 at $NOW"; }
            log_reason() { echo "$2"; }
            ${[1000, 1029, 1030].map((second) => `${at(second)}\nreconcile_report_leaderless`).join("\n")}`);
        assert.deepEqual(
            out.map((line) => /members refuse certificates \(x509 at (\d+)\).*nothing to recover/.exec(line)?.[1]),
            ["1000", "1000", "1030"],
        );
    });

    it("leaves the status to the preStop hook while it is leaving", () => {
        assert.deepEqual(pod().has("state/leaving").run("cluster_state_read\nreconcile_report_leaderless"), {
            status: 0,
            out: [],
            said: "",
        });
    });

    it("stops etcd only for a generation that the ConfigMap names", () => {
        const remediate = (cluster: string) =>
            pod()
                .has("data/cluster-id", cluster)
                .run(
                    `${failing("preflight_recovery", "data_member_is_unlisted")}\n${named("generation_stop_etcd")}\ngeneration_is_superseded() { :; }\ncluster_state_read\nreconcile_try_remediation`,
                ).out;
        assert.deepEqual([remediate("c0"), remediate("c1")], [["generation_stop_etcd"], []]);
    });
});
