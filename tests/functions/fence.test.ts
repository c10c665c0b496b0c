// A member that is fenced for another recovery generation: what it records on its volume and in a recreated ConfigMap.
import assert from "node:assert/strict";

import { Shell } from "../support/shell/functions";
import { at, failing, named } from "../support/shell/stubs";

const START = ["member/start"];

describe("a fenced member", () => {
    const fenced = (...state: string[]) =>
        new Shell(START)
            .has("data/life", "0 a")
            .has("data/newer-life", "1 b")
            .clusterState(...state);

    it("stops waiting once its data is superseded", () => {
        const called = fenced("formed c1", "recovered 1 b")
            .has("state/superseded")
            .run(`${failing("etcd_http_get")}\nsleep() { exit; }\nfence_await_generation\necho returns`);
        assert.deepEqual(called, { status: 0, out: ["returns"], said: "" });
    });

    it("records each newer generation once, and keeps the record when the ConfigMap names none", () => {
        const record = (...state: string[]) =>
            fenced("formed c1", ...state).run(
                'file_write_durable() { echo "records $2"; }\ncluster_state_read\nfence_record_generation',
            ).out;
        assert.deepEqual([record("recovered 2 c"), record("recovered 1 b"), record()], [["records 2 c"], [], []]);
    });

    it("leaves the status to a pending recovery", () => {
        const { out } = fenced("formed c1")
            .has("state/recovery-since")
            .run(
                `${failing("preflight_recovery")}\n${named("fence_report_generation")}\ncluster_state_read\nfence_try_recovery fence_report_generation || echo waits`,
            );
        assert.deepEqual(out, ["waits"]);
    });

    const INITIALIZED = "initialClusterSize 3";
    const PUBLISHED = ['cluster_state_compare_and_set "formed":"unknown","recovered":"1 b"'];
    const publish = (shell: Shell, code = "") => shell.run(`cluster_state_read\n${code}\nfence_publish`).out;

    it("tries every 15 seconds to publish the current generation to a new ConfigMap", () => {
        const shell = fenced(INITIALIZED);
        assert.deepEqual(
            [1000, 1014, 1015].map((second) => publish(shell, at(second))),
            [PUBLISHED, [], PUBLISHED],
        );
    });

    it("publishes it only if the ConfigMap still lacks it after being initialized and read again", () => {
        assert.deepEqual(publish(fenced(), "bootstrap_init_cluster_state() { :; }"), PUBLISHED);
        for (const initialize of [
            "return 1",
            'rm "$STATE_DIR/cluster-state"',
            'echo formed c1 >"$STATE_DIR/cluster-state"',
        ]) {
            assert.deepEqual(publish(fenced(), `bootstrap_init_cluster_state() { ${initialize}; }`), [], initialize);
        }
    });

    it("leaves a new ConfigMap to the member that has begun a recovery, and does not refuse its request", () => {
        assert.deepEqual(publish(fenced(INITIALIZED, "recover-from 1 b", "recovery-begun 1 b")), []);
    });

    it("refuses a leftover request, but not a later one or the one that started its own generation", () => {
        assert.deepEqual(publish(fenced(INITIALIZED, "recover-from 2 c")), [
            'cluster_state_compare_and_set "formed":"unknown","recovery-refused":"2 c","recovered":"1 b"',
        ]);
        assert.deepEqual(publish(fenced("formed unknown", "recover-from 2 c")), PUBLISHED);
        assert.deepEqual(publish(fenced(INITIALIZED, "recover-from 0 a")), PUBLISHED);
    });

    it("publishes only that the cluster exists when it knows of no other generation", () => {
        assert.deepEqual(publish(new Shell(START).clusterState(INITIALIZED)), [
            'cluster_state_compare_and_set "formed":"unknown"',
        ]);
        assert.deepEqual(publish(new Shell(START).clusterState("formed unknown")), []);
    });
});

describe("the generation in the ConfigMap", () => {
    it("stays current after a later request was refused and unset", () => {
        assert.deepEqual(
            new Shell(START)
                .clusterState("formed c1", "recovered 1 b", "recovery-refused 2 c")
                .run("cluster_state_read\ngeneration_current").out,
            ["1 b"],
        );
    });

    it("does not match Pulumi's request when both are empty", () => {
        assert.equal(
            new Shell(START).clusterState("formed c1").succeeds("cluster_state_read; generation_matches_request"),
            false,
        );
    });

    it("is adopted by a listed member, unless it is empty or the member already has it", () => {
        const adopt = (generation: string) =>
            new Shell(START)
                .has("data/member-id", "a0")
                .has("data/life", "0 a")
                .clusterState(`recovered "${generation}"`, `recovered-members ${generation}|0 a: a0 a1`)
                .run('file_write_durable() { echo "records $2"; }\ncluster_state_read\ngeneration_adopt').out;
        assert.deepEqual(["1 b", "0 a", ""].map(adopt), [["records 1 b"], [], []]);
    });

    it("does not stop a listed member that fails to record it", () => {
        const { out } = new Shell(START)
            .has("data/member-id", "a0")
            .clusterState("recovered 1 b", "recover-from 1 b", "recovered-members 1 b|: a0")
            .run(
                `${failing("file_flush", "etcd_http_get")}\n${named("generation_stop_etcd")}\ncluster_state_read\ngeneration_reconcile || echo again`,
            );
        assert.deepEqual(out, ["again"]);
    });
});
