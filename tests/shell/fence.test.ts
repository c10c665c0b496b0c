// Data that is held for another life of the cluster: what is noted about that on the volume, and in a marker that was made anew.
import assert from "assert";

import { Shell } from "../support/shell/functions";
import { at, failing, named } from "../support/shell/stubs";

const START = ["member/start"];

describe("a member that is held", () => {
    const held = (...marker: string[]) =>
        new Shell(START)
            .has("data/life", "0 a")
            .has("data/newer-life", "1 b")
            .marker(...marker);

    it("waits no longer once its data is void", () => {
        const called = held("formed c1", "recovered 1 b")
            .has("state/superseded")
            .run(`${failing("etcd_http_get")}\nsleep() { exit; }\nfence_await_generation\necho returns`);
        assert.deepEqual(called, { status: 0, out: ["returns"], said: "" });
    });

    it("notes each newer life once, and keeps the note when the marker names none", () => {
        const notes = (...marker: string[]) =>
            held("formed c1", ...marker).run(
                'file_write_durable() { echo "notes $2"; }\ncluster_state_read\nfence_record_generation',
            ).out;
        assert.deepEqual([notes("recovered 2 c"), notes("recovered 1 b"), notes()], [["notes 2 c"], [], []]);
    });

    it("leaves the status to a recovery that is being considered", () => {
        const { out } = held("formed c1")
            .has("state/recovery-since")
            .run(
                `${failing("preflight_recovery")}\n${named("fence_report_generation")}\ncluster_state_read\nfence_try_recovery fence_report_generation || echo waits`,
            );
        assert.deepEqual(out, ["waits"]);
    });

    const OPEN = "initialClusterSize 3";
    const TOLD = ['cluster_state_compare_and_set "formed":"unknown","recovered":"1 b"'];
    const tells = (shell: Shell, code = "") => shell.run(`cluster_state_read\n${code}\nfence_publish`).out;

    it("tries every 15 seconds to tell a new marker which life goes on", () => {
        const shell = held(OPEN);
        assert.deepEqual(
            [1000, 1014, 1015].map((second) => tells(shell, at(second))),
            [TOLD, [], TOLD],
        );
    });

    it("tells it only after it was opened, read again, and still does not know", () => {
        assert.deepEqual(tells(held(), "bootstrap_init_cluster_state() { :; }"), TOLD);
        for (const opens of [
            "return 1",
            'rm "$STATE_DIR/cluster-state"',
            'echo formed c1 >"$STATE_DIR/cluster-state"',
        ]) {
            assert.deepEqual(tells(held(), `bootstrap_init_cluster_state() { ${opens}; }`), [], opens);
        }
    });

    it("refuses a request that was left over, but no later one, nor that of its own life", () => {
        assert.deepEqual(tells(held(OPEN, "recover-from 2 c")), [
            'cluster_state_compare_and_set "formed":"unknown","recovery-refused":"2 c","recovered":"1 b"',
        ]);
        assert.deepEqual(tells(held("formed unknown", "recover-from 2 c")), TOLD);
        assert.deepEqual(tells(held(OPEN, "recover-from 0 a")), TOLD);
    });

    it("that knows of no other life says no more than that the cluster has formed", () => {
        assert.deepEqual(tells(new Shell(START).marker(OPEN)), ['cluster_state_compare_and_set "formed":"unknown"']);
        assert.deepEqual(tells(new Shell(START).marker("formed unknown")), []);
    });
});

describe("the life that the marker names", () => {
    it("stays the newest after a later request was refused and taken out", () => {
        assert.deepEqual(
            new Shell(START)
                .marker("formed c1", "recovered 1 b", "recovery-refused 2 c")
                .run("cluster_state_read\ngeneration_current").out,
            ["1 b"],
        );
    });

    it("is not backed by Pulumi where neither names a request", () => {
        assert.equal(
            new Shell(START).marker("formed c1").succeeds("cluster_state_read; generation_matches_request"),
            false,
        );
    });

    it("is written onto the disk of a member of it, unless it is there already, or is none", () => {
        const learns = (life: string) =>
            new Shell(START)
                .has("data/member-id", "a0")
                .has("data/life", "0 a")
                .marker(`recovered "${life}"`, `recovered-members ${life}|0 a: a0 a1`)
                .run('file_write_durable() { echo "notes $2"; }\ncluster_state_read\ngeneration_adopt').out;
        assert.deepEqual(["1 b", "0 a", ""].map(learns), [["notes 1 b"], [], []]);
    });

    it("stops no member of it that cannot note so", () => {
        const { out } = new Shell(START)
            .has("data/member-id", "a0")
            .marker("recovered 1 b", "recover-from 1 b", "recovered-members 1 b|: a0")
            .run(
                `${failing("file_flush", "etcd_http_get")}\n${named("generation_stop_etcd")}\ncluster_state_read\ngeneration_reconcile || echo again`,
            );
        assert.deepEqual(out, ["again"]);
    });
});
