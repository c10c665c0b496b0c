// What a running member writes into the marker, and what it says when it cannot.
import assert from "assert";

import { Shell } from "../support/shell/functions";
import { failing, named, unwritten } from "../support/shell/stubs";

const START = ["member/start"];

describe("a member that has seen a leader", () => {
    const marks = (shell: Shell, code: string) =>
        shell.run(`disk_query_cluster_id() { echo c1; }\n${code}\npublish_bootstrapped || echo again`);
    const formed = () => new Shell(START).marker("formed c1");

    it("gives the leader of a new cluster three rounds, and does not wait after a restart", () => {
        assert.deepEqual(marks(formed(), "IS_LEADER=0 ROUNDS=2").out, ["again"]);
        assert.deepEqual(marks(formed(), "IS_LEADER=0 ROUNDS=3").out, []);
        assert.deepEqual(marks(formed().has("data/formed"), "IS_LEADER=0 ROUNDS=1").out, []);
    });

    it("does not go on before the ID of its cluster is on the disk", () => {
        assert.deepEqual(marks(formed(), failing("file_flush")).out, ["again"]);
    });

    it("keeps that ID when etcd does not tell it, and writes it only when it is another", () => {
        const notes = (id: string) =>
            new Shell(START)
                .has("data/cluster-id", "c1")
                .run(
                    `disk_query_cluster_id() { echo ${id}; }\nfile_write_durable() { echo "$2"; }\ndisk_record_cluster_id`,
                ).out;
        assert.deepEqual(["unknown", "c1", "c2"].map(notes), [[], [], ["c2"]]);
    });

    it("does not complain of the marker when it is not its turn, or another member wrote first", () => {
        for (const code of ["IS_LEADER=0 ROUNDS=3", unwritten("Conflict")]) {
            assert.deepEqual(marks(new Shell(START).marker(), code), { status: 0, out: ["again"], said: "" }, code);
        }
    });

    it("does not claim user root of a cluster whose auth stays off", () => {
        assert.deepEqual(
            formed().has("state/auth-verified", "open").run("cluster_state_read\ngeneration_publish").out,
            ['cluster_state_compare_and_set "formed":"id","recovery-begun":null,"recovered":null'],
        );
    });

    it("corrects no ID in the marker while it knows none itself", () => {
        assert.deepEqual(formed().run("etcd_http_get() { :; }\ncluster_state_read\npublish_correct_cluster_id"), {
            status: 0,
            out: [],
            said: "",
        });
    });
});

describe("a leader that writes the marker again", () => {
    for (const [why, marker] of [
        ["was emptied", []],
        ["names a life that is none", ["formed c1", "recovered 1 b"]],
    ] as const) {
        it(`because it ${why} logs a failure, unless somebody else wrote first`, () => {
            const complaint = (code: string) => {
                const { said } = new Shell(START)
                    .marker(...marker)
                    .run(
                        `etcd_http_get() { :; }\ngeneration_has_all_members() { :; }\n${failing("generation_is_superseded")}\n${code}\ncluster_state_read\npublish_reconcile`,
                    );
                assert.match(said, /rewriting it/);
                return /ConfigMap not updated.*/.exec(said)?.[0];
            };
            assert.deepEqual(["", unwritten("Conflict"), unwritten("Forbidden")].map(complaint), [
                undefined,
                undefined,
                "ConfigMap not updated: (Forbidden)",
            ]);
        });
    }
});

describe("a member with data and no leader", () => {
    it("opens a marker that is new, and never one that is open", () => {
        const tells = (...marker: string[]) =>
            new Shell(START)
                .marker(...marker)
                .run(`${named("bootstrap_init_cluster_state", "cluster_state_set")}\npublish_has_data`).out;
        assert.deepEqual(tells(), ["bootstrap_init_cluster_state", "cluster_state_set"]);
        assert.deepEqual(tells("initialClusterSize 3"), ["cluster_state_set"]);
    });
});
