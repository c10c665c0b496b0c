// What a pod with an empty volume writes to the cluster state before the bootstrap, and how it handles concurrent writes.
import assert from "node:assert/strict";

import { Shell } from "../support/shell/functions";
import { failing, named, unwritten } from "../support/shell/stubs";

const START = ["member/start"];

describe("an empty volume with an uninitialized cluster state", () => {
    const starts = (code: string) =>
        new Shell(START)
            .has("data/formation-nonce", "n")
            .clusterState("size-at-formation 3")
            .run(`volume_is_writable() { :; }\nAGAIN=no\n${code}\nstart_without_data || echo "again $AGAIN"`);

    it("is reported in the first write, and the pod retries at once", () => {
        assert.match(
            starts("").out.join(" "),
            /^cluster_state_compare_and_set "initialClusterSize":"3","formation":"\w{16}","member-0":"empty n" again yes$/,
        );
    });

    it("is not reported by a pod that joins a foreign cluster", () => {
        assert.match(
            starts("JOIN_EXISTING=url").out.join(" "),
            /^cluster_state_compare_and_set "initialClusterSize":"3","formation":"\w{16}" again yes$/,
        );
    });

    it("logs no error when another pod wrote first", () => {
        assert.deepEqual(starts(unwritten("Conflict")), { status: 0, out: ["again yes"], said: "" });
    });

    it("waits and says why when the cluster state cannot be written or read", () => {
        const refused = starts(unwritten("Forbidden"));
        assert.deepEqual(refused.out, ["again no"]);
        assert.match(refused.said, /WAITING: cannot record the cluster size in ConfigMap marker: \(Forbidden\)/);
        const unread = starts('cluster_state_read\nrm "$STATE_DIR/cluster-state"');
        assert.deepEqual(unread.out, ["again no"]);
        assert.match(unread.said, /WAITING: cannot read ConfigMap marker: unreadable/);
    });
});

describe("the report that etcd has started", () => {
    const EMPTY = ["member-0 empty n", "member-1 empty o", "member-2 empty p"];
    // The first write hits a conflict; `meanwhile` is the concurrent change.
    const bootstrap = (meanwhile: string) =>
        new Shell(START).clusterState(...EMPTY).run(`kube() { :; }
            cluster_state_set() { cluster_state_set() { echo "$1 $2"; }; ${meanwhile}; KUBE_ERROR='(Conflict)'; return 1; }
            ${named("bootstrap_plan")}
            cluster_state_read
            bootstrap_when_all_empty 3 n || echo waits`).out;

    it("is retried after a conflict", () => {
        assert.deepEqual(bootstrap(":"), ["member-0 started n", "bootstrap_plan"]);
    });

    it("is not retried if the conflicting write reported data or cannot be read", () => {
        for (const line of ["formed c1", "recovery-begun 1 a f", "member-3 data x"]) {
            assert.deepEqual(bootstrap(`echo ${line} >>"$STATE_DIR/cluster-state"`), ["waits"], line);
        }
        assert.deepEqual(bootstrap('rm "$STATE_DIR/cluster-state"'), ["waits"]);
    });

    it("waits for an unreported ordinal, and names it without reading the StatefulSet", () => {
        const { said } = new Shell(START)
            .clusterState(...EMPTY.slice(0, 2))
            .run(`${failing("kube_read_statefulset")}\ncluster_state_read\nbootstrap_when_all_empty 3 n`);
        assert.match(said, /WAITING to bootstrap a cluster of 3: ordinal 2 has not reported\./);
    });

    it("requests no PVCs when no higher ordinal can exist, because kubectl would list all of them", () => {
        const called = new Shell(START)
            .clusterState()
            .run(`${named("kube")}\nSTS_REPLICAS=9\ncluster_state_read\nreport_unreported_pvcs`);
        assert.deepEqual(called, { status: 0, out: [], said: "" });
    });

    it("is never overwritten by a later empty volume", () => {
        assert.deepEqual(
            new Shell(START).clusterState("member-0 started other").run("cluster_state_read\nreport_empty"),
            {
                status: 0,
                out: [],
                said: "",
            },
        );
    });
});
