// What keeps a pod from joining, who promotes it, and what becomes of a learner's data.
import assert from "assert";

import { fresh, learner, Shell, voter } from "../support/shell/functions";
import { failing, named } from "../support/shell/stubs";

const START = ["start"];

describe("a pod that is not in the list yet", () => {
    const joins = (code: string, list = [voter(0), voter(1)]) =>
        new Shell(START, 2).marker("formed c1").run(
            `ask_others() { :; }
            fetch() { :; }
            ctl() { echo "$2 $3" >&3; LIST='${fresh(2)}'; }
            read_list() { :; }
            ${named("plan")}
            read_marker
            ${code}
            join 3>&1 || echo waits`,
            list,
        ).out;

    it("is added, and starts", () => {
        assert.deepEqual(joins(""), ["member add", "plan"]);
    });

    it("is not added while its volume grows, the versions are far apart, or another learner has the place", () => {
        assert.deepEqual(joins(failing("has_grown")), ["waits"]);
        assert.deepEqual(joins(failing("is_close")), ["waits"]);
        assert.deepEqual(joins("", [voter(0), learner(1)]), ["waits"]);
    });

    it("does not start before list and marker were read again", () => {
        assert.deepEqual(joins(failing("read_list")), ["member add", "waits"]);
        assert.deepEqual(joins(failing("read_marker")), ["member add", "waits"]);
    });

    it("does not start before its volume says whose it is", () => {
        assert.deepEqual(joins('mkdir "$DATA_ROOT/ordinal.tmp"'), ["member add", "waits"]);
    });
});

describe("a member without a vote", () => {
    it("says that it catches up, unless its voters are gone", () => {
        const says = (orphaned: string) =>
            new Shell(START).run(`${failing("fetch")}\nORPHANED=${orphaned}\npromote`).said;
        assert.match(says("no"), /member a0 is a learner, catching up/);
        assert.equal(says("yes"), "");
    });

    it("asks the members of a foreign cluster in turn, until one promotes it", () => {
        const { out } = new Shell(START)
            .with({ JOIN_EXISTING: "first second third" })
            .marker()
            .run(
                `fetch() { :; }
                ask_others() { :; }
                ctl() { echo "$*" >&3; [ "$1" = second ]; }
                STS_REPLICAS=1 STS_PODS=1
                promote 3>&1`,
                [learner(0)],
            );
        assert.deepEqual(out, ["first member promote a0", "second member promote a0"]);
    });

    it("has its data set aside, unless that would take the place of an older copy", () => {
        const kept = (shell: Shell) => {
            shell.has("data/joining", "3").has("data/default.etcd/db", "learned");
            shell.run("df() { printf 'head\\nx 1 1 99999\\n'; }\nset_aside");
            assert.equal(shell.file("data/default.etcd/db"), undefined);
            return shell.file("data/set-aside/db");
        };
        assert.equal(kept(new Shell(START)), "learned");
        assert.equal(kept(new Shell(START).has("data/set-aside/db", "older")), "older");
    });
});
