// What delays a join, how a learner is promoted, and what happens to a learner's data.
import assert from "node:assert/strict";

import { fresh, learner, Shell, voter } from "../support/shell/functions";
import { failing, named } from "../support/shell/stubs";

const START = ["member/start"];

describe("a pod that is not in the member list", () => {
    const joins = (code: string, list = [voter(0), voter(1)]) =>
        new Shell(START, 2).clusterState("formed c1").run(
            `etcd_ask_others() { :; }
            etcd_http_get() { :; }
            etcd_ctl() { echo "$2 $3" >&3; LIST='${fresh(2)}'; }
            etcd_read_members() { :; }
            ${named("plan_write")}
            cluster_state_read
            ${code}
            join_step 3>&1 || echo waits`,
            list,
        ).out;

    it("is added and starts", () => {
        assert.deepEqual(joins(""), ["member add", "plan_write"]);
    });

    it("is not added while its volume expands, the versions are incompatible, or the learner slot is taken", () => {
        assert.deepEqual(joins(failing("join_volume_is_expanded")), ["waits"]);
        assert.deepEqual(joins(failing("adoption_is_compatible")), ["waits"]);
        assert.deepEqual(joins("", [voter(0), learner(1)]), ["waits"]);
    });

    it("does not start until it has reread the member list and the cluster state", () => {
        assert.deepEqual(joins(failing("etcd_read_members")), ["member add", "waits"]);
        assert.deepEqual(joins(failing("cluster_state_read")), ["member add", "waits"]);
    });

    it("does not start until its volume records the owner", () => {
        assert.deepEqual(joins('mkdir "$DATA_ROOT/ordinal.tmp"'), ["member add", "waits"]);
    });
});

describe("a learner", () => {
    it("reports that it is catching up, unless its voters are gone", () => {
        const logs = (orphaned: string) =>
            new Shell(START).run(`${failing("etcd_http_get")}\nORPHANED=${orphaned}\njoin_promote`).said;
        assert.match(logs("no"), /member a0 is a learner, catching up/);
        assert.equal(logs("yes"), "");
    });

    it("asks the members of a foreign cluster in turn, until one promotes it", () => {
        const { out } = new Shell(START)
            .with({ JOIN_EXISTING: "first second third" })
            .clusterState()
            .run(
                `etcd_http_get() { :; }
                etcd_ask_others() { :; }
                etcd_ctl() { echo "$*" >&3; [ "$1" = second ]; }
                STS_REPLICAS=1 STS_PODS=1
                join_promote 3>&1`,
                [learner(0)],
            );
        assert.deepEqual(out, ["first member promote a0", "second member promote a0"]);
    });

    it("has its data quarantined, unless that would replace an older copy", () => {
        const kept = (shell: Shell) => {
            shell.has("data/joining", "3").has("data/default.etcd/db", "learned");
            shell.run("df() { printf 'head\\nx 1 1 99999\\n'; }\ndata_quarantine");
            assert.equal(shell.file("data/default.etcd/db"), undefined);
            return shell.file("data/set-aside/db");
        };
        assert.equal(kept(new Shell(START)), "learned");
        assert.equal(kept(new Shell(START).has("data/set-aside/db", "older")), "older");
    });
});
