// The volume's epoch: when it is incremented and published, and what a rolled-back volume waits for.
import assert from "node:assert/strict";

import { Shell, voter } from "../support/shell/functions";
import { at, failing } from "../support/shell/stubs";

const START = ["member/start"];

describe("the epoch", () => {
    const pod = () => new Shell(START).has("data/member-id", "a0").has("data/epoch", "4").clusterState("epoch-0 a0 4");
    const published = () => pod().has("state/epoch-published").has("state/last-raise-epoch", "1000");
    const reconcile = (shell: Shell, code: string) => shell.run(`cluster_state_read\n${code}\nepoch_reconcile`).out;

    it("is incremented and published every ten minutes", () => {
        assert.deepEqual(reconcile(published(), at(1599)), []);
        assert.deepEqual(reconcile(published(), at(1600)), ["cluster_state_set epoch-0 a0 5"]);
    });

    it("is published again five seconds after a failure", () => {
        const shell = pod().has("state/last-publish-epoch", "1000");
        assert.deepEqual(reconcile(shell, at(1004)), []);
        assert.deepEqual(reconcile(shell, at(1005)), ["cluster_state_set epoch-0 a0 4"]);
    });

    it("is not published if it could not be written to the volume", () => {
        assert.deepEqual(reconcile(published(), `${at(1600)}\n${failing("file_flush")}`), []);
        const stop = (code: string) => pod().run(`cluster_state_read\n${code}\nrecord_clean_stop`).out;
        assert.deepEqual([stop(""), stop(failing("file_flush"))], [["cluster_state_set epoch-0 a0 5"], []]);
    });
});

describe("a rolled-back volume", () => {
    const pod = () =>
        new Shell(START)
            .has("data/member-id", "a0")
            .has("data/epoch", "4")
            .clusterState("formed c1", "size-at-formation 3", "epoch-0 a0 9");
    const awaitRollback = (shell: Shell, code = "") =>
        shell.run(
            `${failing("etcd_ask_others", "preflight_recovery")}\nsleep() { echo waits; exit; }\ncluster_state_read\nSTATE_WAS_READ=yes\n${code}\nfence_await_rollback\necho returns`,
        );

    it("is fenced, and reported as unwritable only when it is", () => {
        assert.match(awaitRollback(pod()).said, /HELD: .*'Volume rollback'\.\n$/);
        assert.match(awaitRollback(pod(), failing("file_flush")).said, /HELD: .* The volume is not writable: fix that/);
    });

    it("is not fenced once its data is superseded or a restore has begun", () => {
        for (const name of ["state/superseded", "data/restoring"]) {
            const shell = pod().has(name);
            assert.deepEqual([awaitRollback(shell).out, shell.file("data/held")], [["returns"], undefined], name);
        }
    });

    it("is not replaced before the ConfigMap and the StatefulSet were read", () => {
        const { out, said } = awaitRollback(
            pod(),
            `STATE_WAS_READ=no\netcd_ask_others() { :; }\n${failing("cluster_state_read_with_statefulset")}`,
        );
        assert.deepEqual(out, ["waits"]);
        assert.match(said, /HELD: .*the StatefulSet cannot be read/);
    });

    it("is replaceable by a later generation only while that generation is serving", () => {
        const replaceable = (code: string) =>
            pod()
                .has("data/cluster-id", "c0")
                .succeeds(
                    `etcd_read_members() { CLUSTER=c1; }\n${code}\ncluster_state_read\ngeneration_disk_is_replaceable`,
                    [voter(1)],
                );
        assert.equal(replaceable("etcd_http_get() { :; }"), true);
        assert.equal(replaceable(failing("etcd_http_get")), false);
    });
});
