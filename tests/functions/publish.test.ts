// How running members publish to the cluster-state ConfigMap that the cluster exists, and keep that record correct.
import assert from "node:assert/strict";

import { Shell, voter } from "../support/shell/functions";

const START = ["member/start"];
const always = "clock_every() { :; }";
const never = "clock_every() { return 1; }";

describe("publishing that the cluster exists", () => {
    const publishBootstrap = (shell: Shell, code = "") => {
        const { out, said } = shell.run(
            `disk_query_cluster_id() { echo id; }
            kill() { echo "kill $1"; }
            ETCD=child
            ${code}
            if publish_bootstrapped; then echo done; else echo again; fi`,
        );
        return { out: out.join(" "), said };
    };

    it("is repeated until the cluster ID is known, which requires a login", () => {
        const seen = () =>
            new Shell(START).has("data/formed").has("state/cluster-state-seen").clusterState("formed unknown");
        const unknown = seen();
        assert.equal(publishBootstrap(unknown).out, "done");
        assert.equal(unknown.file("data/cluster-id"), "id");
    });

    const PUBLISHED = 'cluster_state_compare_and_set "formed":"id","recovery-begun":null,"recovered":null';

    it("happens once, as soon as there is a leader", () => {
        const shell = new Shell(START).clusterState();
        assert.equal(publishBootstrap(shell).out, `${PUBLISHED} done`);
        assert.deepEqual([shell.file("data/formed"), shell.file("state/cluster-state-seen")], ["yes", "yes"]);
        assert.equal(
            publishBootstrap(shell, "cluster_state_read() { echo asked; }").out,
            "done",
            "the API server is left alone",
        );
        assert.equal(publishBootstrap(new Shell(START).clusterState(), never).out, `${PUBLISHED} done`, "at once");
        const known = new Shell(START).clusterState("formed id");
        assert.equal(publishBootstrap(known).out, "done");
        assert.equal(known.file("data/formed"), "yes");
    });

    it("blocks the pod when it fails, unless the disk has already recorded the bootstrap", () => {
        for (const code of [
            "cluster_state_read() { return 1; }",
            "kube_read_statefulset() { return 1; }",
            "cluster_state_compare_and_set() { KUBE_ERROR=lost; return 1; }",
        ]) {
            const shell = new Shell(START).clusterState();
            const waiting = publishBootstrap(shell, code);
            assert.equal(waiting.out, "again");
            assert.match(waiting.said, /cannot be written/);
            assert.equal(shell.file("data/formed"), undefined);
            assert.equal(publishBootstrap(new Shell(START).clusterState().has("data/formed"), code).out, "done");
        }
        const rarely = new Shell(START).has("data/formed").clusterState();
        assert.equal(publishBootstrap(rarely, never).out, "done");
        assert.equal(publishBootstrap(rarely, always).out, `${PUBLISHED} done`, "the ConfigMap was recreated");
    });

    it("writes everything that this disk knows to a recreated ConfigMap in one update", () => {
        const recoveredDisk = () => new Shell(START).has("data/life", "1 a").has("state/auth-verified");
        const publish = (shell: Shell, ...state: string[]) =>
            shell
                .clusterState(...state)
                .run("cluster_state_read\ngeneration_publish || echo again")
                .out.join();
        const all = 'cluster_state_compare_and_set "formed":"id","recovery-begun":null,"recovered":"1 a","root":"made"';
        assert.equal(publish(recoveredDisk()), all);
        assert.equal(publish(new Shell(START)), PUBLISHED);
        assert.equal(
            publish(recoveredDisk(), "recover-from 2 b"),
            `${all},"recovery-refused":"2 b"`,
            "the request predates the ConfigMap",
        );
        assert.equal(
            publish(recoveredDisk(), "initialClusterSize 3", "recover-from 2 b"),
            all,
            "the request came later",
        );
        assert.equal(publish(recoveredDisk(), "recover-from 1 a"), all, "the request was carried out");
    });

    it("is kept up to date by a leader with a verified quorum", () => {
        const reconcile = (code: string, ...state: string[]) => {
            const shell = new Shell(START).clusterState(...state).has("data/cluster-id", "c1");
            const { out } = shell.run(
                `cluster_state_read
                veto_recovery() { echo vetoes; }
                etcd_has_quorum() { :; }
                generation_reconcile() { echo reconciles; }
                etcd_read_members() { LIST='${[voter(0), voter(1)].join("\n")}'; }
                IS_LEADER=1
                ${code}
                publish_reconcile`,
            );
            return [...out, ...(shell.file("state/cluster-state-agreed") ? ["agreed"] : [])].join(" ");
        };
        assert.equal(reconcile(""), PUBLISHED);
        assert.equal(reconcile("", "formed c1"), "vetoes reconciles agreed");
        assert.equal(reconcile("generation_reconcile() { return 1; }", "formed c1"), "vetoes");
        assert.equal(
            reconcile("", "formed unknown"),
            'vetoes reconciles cluster_state_compare_and_set "formed":"c1" agreed',
        );
        const recovered = 'disk_generation() { echo "1 a"; }';
        const both =
            'vetoes reconciles cluster_state_compare_and_set "formed":"c1","recovered":"1 a","recovered-members":"1 a|: a0 a1" agreed';
        assert.equal(reconcile(recovered, "formed unknown"), both, "a fenced member published neither");
        assert.equal(reconcile(recovered, "formed c1"), both, "the ConfigMap predates the recovery");
        for (const code of ["etcd_has_quorum() { return 1; }", "etcd_read_members() { return 1; }"]) {
            assert.equal(reconcile(`${recovered}\n${code}`, "formed c1"), "vetoes reconciles agreed");
        }
        assert.equal(reconcile(recovered, "formed c1", "recovered 1 a"), "vetoes reconciles agreed");
        assert.equal(reconcile("etcd_has_quorum() { return 1; }"), "");
        const follower = "IS_LEADER=0";
        assert.equal(
            reconcile(follower, "formed c1"),
            "vetoes agreed",
            "a follower may lead soon, and the leader may not see the request",
        );
        assert.equal(reconcile(follower, "formed c2"), "vetoes");
        assert.equal(reconcile(follower), "");
        const superseded = `${follower}; generation_is_superseded() { :; }; generation_stop_etcd() { echo stops; }`;
        assert.equal(reconcile(`${superseded}; STS_SEEN=no`, "formed c2"), "vetoes", "the other members are unknown");
        assert.equal(reconcile(superseded, "formed c2"), "vetoes stops");
        assert.equal(reconcile(superseded, "formed c1"), "vetoes agreed");
        assert.equal(reconcile(`${superseded}; generation_is_superseded() { return 1; }`, "formed c2"), "vetoes");
        assert.equal(
            reconcile("generation_reconcile() { return 1; }; round_poll_soon() { echo soon; }", "formed c1"),
            "vetoes soon",
        );
    });

    it("fences a disk that missed a recovery", () => {
        const shell = new Shell(START).clusterState("formed id", "recovered 1 a");
        assert.equal(publishBootstrap(shell, "generation_is_superseded() { :; }").out, "kill child again");
        assert.equal(shell.file("state/fenced"), "yes");
        const mismatched = new Shell(START).clusterState("formed id", "recovered 1 a").has("data/formed");
        const silent = "generation_is_superseded() { return 1; }\nIS_LEADER=0";
        assert.equal(publishBootstrap(mismatched, `${silent}\n${always}`).out, "again");
        assert.equal(
            publishBootstrap(mismatched, `${silent}\n${never}`).out,
            "again",
            "a mismatch is checked in every round",
        );
        const unpublished = publishBootstrap(
            new Shell(START).clusterState("formed id"),
            "recovery_publish() { return 1; }",
        );
        assert.equal(unpublished.out, "again");
        assert.doesNotMatch(unpublished.said, /cannot be written/);
    });
});
