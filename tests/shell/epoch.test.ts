// The number by which a disk that went back in time is known: when it is raised and told, and what a lower one waits for.
import assert from "assert";

import { Shell, voter } from "../support/shell/functions";
import { at, failing } from "../support/shell/stubs";

const START = ["member/start"];

describe("the number of a disk", () => {
    const pod = () => new Shell(START).has("data/member-id", "a0").has("data/epoch", "4").marker("epoch-0 a0 4");
    const told = () => pod().has("state/epoch-published").has("state/last-raise-epoch", "1000");
    const tends = (shell: Shell, code: string) => shell.run(`cluster_state_read\n${code}\nepoch_reconcile`).out;

    it("is raised and told every ten minutes", () => {
        assert.deepEqual(tends(told(), at(1599)), []);
        assert.deepEqual(tends(told(), at(1600)), ["cluster_state_set epoch-0 a0 5"]);
    });

    it("is told again five seconds after that failed", () => {
        const shell = pod().has("state/last-publish-epoch", "1000");
        assert.deepEqual(tends(shell, at(1004)), []);
        assert.deepEqual(tends(shell, at(1005)), ["cluster_state_set epoch-0 a0 4"]);
    });

    it("is not told by whoever has just failed to write it", () => {
        assert.deepEqual(tends(told(), `${at(1600)}\n${failing("file_flush")}`), []);
        const stops = (code: string) => pod().run(`cluster_state_read\n${code}\nrecord_clean_stop`).out;
        assert.deepEqual([stops(""), stops(failing("file_flush"))], [["cluster_state_set epoch-0 a0 5"], []]);
    });
});

describe("a disk with a lower number than it was seen with", () => {
    const pod = () =>
        new Shell(START)
            .has("data/member-id", "a0")
            .has("data/epoch", "4")
            .marker("formed c1", "size-at-formation 3", "epoch-0 a0 9");
    const awaits = (shell: Shell, code = "") =>
        shell.run(
            `${failing("etcd_ask_others", "preflight_recovery")}\nsleep() { echo waits; exit; }\ncluster_state_read\nLOOKED=yes\n${code}\nfence_await_rollback\necho returns`,
        );

    it("is held, and said to take no data only when that is so", () => {
        assert.match(awaits(pod()).said, /HELD: .*'Volume rollback'\.\n$/);
        assert.match(awaits(pod(), failing("file_flush")).said, /HELD: .* The volume is not writable: fix that/);
    });

    it("is not held once its data is void, or a snapshot is to take its place", () => {
        assert.deepEqual(awaits(pod().has("state/superseded")).out, ["returns"]);
        assert.deepEqual(awaits(pod().has("data/restoring")).out, ["returns"]);
    });

    it("is not replaced before marker and StatefulSet were read", () => {
        const { out, said } = awaits(
            pod(),
            `STATE_WAS_READ=no\netcd_ask_others() { :; }\n${failing("cluster_state_read_with_statefulset")}`,
        );
        assert.deepEqual(out, ["waits"]);
        assert.match(said, /HELD: .*the StatefulSet cannot be read/);
    });

    it("may be replaced by a later life only while that serves", () => {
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
