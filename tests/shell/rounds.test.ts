// What the duties leave out of a round, when they look at the marker, and what they say without a leader.
import assert from "assert";

import { Shell } from "../support/shell/functions";
import { at, failing, named } from "../support/shell/stubs";

const START = ["start"];

describe("the duties of a member with a leader", () => {
    const round = (code: string) =>
        new Shell(START).run(`read_metrics() { HAS_LEADER=1; }
            mark_formed() { :; }; prove_auth() { :; }; tend_epoch() { :; }; mend_url() { :; }; converge() { :; }
            misses_a_peer() { return 1; }
            ${named("tend_marker", "tend_version", "promote", "look_from_outside")}
            ${code}
            duty_round`).out;

    it("act on the marker only in a round that has read it", () => {
        assert.deepEqual(round("read_marker() { :; }"), ["tend_marker", "tend_version"]);
        assert.deepEqual(round(failing("read_marker")), []);
    });

    it("look for a way out only for a learner that does not get on", () => {
        assert.deepEqual(round("IS_LEARNER=1"), ["promote"]);
        assert.deepEqual(round(`IS_LEARNER=1\n${failing("promote")}`), ["look_from_outside"]);
    });

    const looks = (code: string) =>
        new Shell(START).run(
            `misses_a_peer() { :; }\n${named("read_objects")}\n${code}\n${at(1000)}\nlook\n${at(1002)}\nlook`,
        ).out.length;

    it("read the marker again at the next round when it could not be read", () => {
        assert.equal(looks(""), 1);
        assert.equal(looks("read_objects() { echo tries; return 1; }"), 2);
    });

    it("never read it less often because a member is missing", () => {
        assert.equal(looks("OBJECTION_SECONDS=5"), 2);
    });
});

describe("the duties of a member without a leader", () => {
    const pod = () => new Shell(START).marker("formed c1");

    it("tell of refused certificates, for which they ask twice a minute", () => {
        const { out } = pod().run(`read_marker
            refusal() { echo "x509 at $NOW"; }
            status() { echo "$*"; }
            ${[1000, 1029, 1030].map((second) => `${at(second)}\ntell_leaderless`).join("\n")}`);
        assert.deepEqual(
            out.map((line) => /members refuse certificates \(x509 at (\d+)\).*nothing to recover/.exec(line)?.[1]),
            ["1000", "1000", "1030"],
        );
    });

    it("leave the status to preStop when the member leaves", () => {
        assert.deepEqual(pod().has("state/leaving").run("read_marker\ntell_leaderless"), {
            status: 0,
            out: [],
            said: "",
        });
    });

    it("step aside only for a life that the marker names", () => {
        const looks = (cluster: string) =>
            pod()
                .has("data/cluster-id", cluster)
                .run(
                    `${failing("consider_recovery", "is_unlisted")}\n${named("step_aside")}\nis_overtaken() { :; }\nread_marker\nlook_for_a_way_out`,
                ).out;
        assert.deepEqual([looks("c0"), looks("c1")], [["step_aside"], []]);
    });
});
