// What a running member writes to the cluster-state ConfigMap, and what it reports when it cannot.
import assert from "node:assert/strict";

import { Shell } from "../support/shell/functions";
import { failing, named, unwritten } from "../support/shell/stubs";

const START = ["member/start"];

describe("a member that has seen a leader", () => {
    const publish = (shell: Shell, code: string) =>
        shell.run(`disk_query_cluster_id() { echo c1; }\n${code}\npublish_bootstrapped || echo again`);
    const bootstrapped = () => new Shell(START).clusterState("formed c1");

    it("gives the leader of a new cluster three rounds, and does not wait after a restart", () => {
        assert.deepEqual(publish(bootstrapped(), "IS_LEADER=0 ROUNDS=2").out, ["again"]);
        assert.deepEqual(publish(bootstrapped(), "IS_LEADER=0 ROUNDS=3").out, []);
        assert.deepEqual(publish(bootstrapped().has("data/formed"), "IS_LEADER=0 ROUNDS=1").out, []);
    });

    it("does not continue until the cluster ID is on the disk", () => {
        assert.deepEqual(publish(bootstrapped(), failing("file_flush")).out, ["again"]);
    });

    it("keeps the recorded cluster ID when etcd reports none, and writes it only when it changes", () => {
        const record = (id: string) =>
            new Shell(START)
                .has("data/cluster-id", "c1")
                .run(
                    `disk_query_cluster_id() { echo ${id}; }\nfile_write_durable() { echo "$2"; }\ndisk_record_cluster_id`,
                ).out;
        assert.deepEqual(["unknown", "c1", "c2"].map(record), [[], [], ["c2"]]);
    });

    it("reports no ConfigMap error when it is not its turn or another member wrote first", () => {
        for (const code of ["IS_LEADER=0 ROUNDS=3", unwritten("Conflict")]) {
            assert.deepEqual(
                publish(new Shell(START).clusterState(), code),
                { status: 0, out: ["again"], said: "" },
                code,
            );
        }
    });

    it("does not claim to have created the root user while auth stays off", () => {
        assert.deepEqual(
            bootstrapped().has("state/auth-verified", "open").run("cluster_state_read\ngeneration_publish").out,
            ['cluster_state_compare_and_set "formed":"id","recovery-begun":null,"recovered":null'],
        );
    });

    it("does not correct the ConfigMap's cluster ID while its own is unknown", () => {
        assert.deepEqual(bootstrapped().run("etcd_http_get() { :; }\ncluster_state_read\npublish_correct_cluster_id"), {
            status: 0,
            out: [],
            said: "",
        });
    });
});

describe("a leader that rewrites the ConfigMap", () => {
    for (const [why, state] of [
        ["was emptied", []],
        ["names a generation that does not exist", ["formed c1", "recovered 1 b"]],
    ] as const) {
        it(`because it ${why} logs a failure, unless another member wrote first`, () => {
            const loggedError = (code: string) => {
                const { said } = new Shell(START)
                    .clusterState(...state)
                    .run(
                        `etcd_http_get() { :; }\ngeneration_has_all_members() { :; }\n${failing("generation_is_superseded")}\n${code}\ncluster_state_read\npublish_reconcile`,
                    );
                assert.match(said, /rewriting it/);
                return /ConfigMap not updated.*/.exec(said)?.[0];
            };
            assert.deepEqual(["", unwritten("Conflict"), unwritten("Forbidden")].map(loggedError), [
                undefined,
                undefined,
                "ConfigMap not updated: (Forbidden)",
            ]);
        });
    }
});

describe("a member with data and no leader", () => {
    it("initializes a new ConfigMap, but never an initialized one", () => {
        const publish = (...state: string[]) =>
            new Shell(START)
                .clusterState(...state)
                .run(`${named("bootstrap_init_cluster_state", "cluster_state_set")}\npublish_has_data`).out;
        assert.deepEqual(publish(), ["bootstrap_init_cluster_state", "cluster_state_set"]);
        assert.deepEqual(publish("initialClusterSize 3"), ["cluster_state_set"]);
    });
});
