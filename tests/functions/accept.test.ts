// acceptVolumes: which of the rolled-back volumes begins the recovery, and what blocks that.
import assert from "node:assert/strict";
import { createHash } from "crypto";

import { Shell } from "../support/shell/functions";
import { at } from "../support/shell/stubs";

const NONCE = `accepted-${createHash("sha256").update("today \n").digest("hex").slice(0, 12)}`;
const BEGINS = `1 ${NONCE}`;
const reports = (...revisions: (number | undefined)[]) =>
    revisions.flatMap((revision, ordinal) => (revision ? [`accepted-${ordinal} ${NONCE} ${revision}`] : []));
const volume = (...state: string[]) =>
    new Shell(["member/start"], 1)
        .has("data/cluster-id", "c1")
        .clusterState("formed c1", "accept-volumes today", ...state);

/** One poll by ordinal 1, whose database is at revision 20. */
function poll(shell: Shell, code = "") {
    const { out, said } = shell.run(`
        timeout() { shift; "$@"; }
        wget() { return 1; }
        etcdutl() { echo 'hash, 20, 1, 2 kB'; }
        ${at(1000)}
        ${code}
        cluster_state_read
        accept_step`);
    return { out, said, request: shell.file("data/recovering") };
}

describe("an accepted volume", () => {
    it("reports its revision, or 0 if it is a learner's", () => {
        assert.deepEqual(poll(volume()).out, [`cluster_state_set accepted-1 ${NONCE} 20`]);
        assert.deepEqual(poll(volume().has("data/joining", "0")).out, [`cluster_state_set accepted-1 ${NONCE} 0`]);
    });

    it("reports 0 if its database cannot be read", () => {
        const { out } = poll(volume(), "etcdutl() { echo 'Error: invalid database, at page 3'; return 1; }");
        assert.deepEqual(out, [`cluster_state_set accepted-1 ${NONCE} 0`]);
    });

    it("does nothing while the cluster state or the StatefulSet cannot be read", () => {
        for (const code of ["CLUSTER_STATE_SEEN=no", "STS_SEEN=no"]) {
            assert.deepEqual(poll(volume(...reports(9, 20, 9)), code), { out: [], said: "", request: undefined });
        }
    });

    it("may claim the recovery only while acceptVolumes is set", () => {
        const claims = (shell: Shell, request: string) =>
            shell.succeeds(`wget() { return 1; }; cluster_state_read; REQUEST='${request}'; recovery_claim`);
        assert.equal(claims(volume(), BEGINS), true);
        const unset = volume().clusterState("formed c1");
        assert.equal(claims(unset, BEGINS), false);
        assert.deepEqual(unset.run("cluster_state_read; epoch_accepted_request").out, []);
    });

    it("begins the recovery if it is the newest, or has the lowest ordinal among the newest", () => {
        assert.equal(poll(volume(...reports(9, 20, 20))).request, BEGINS);
        assert.equal(poll(volume(...reports(20, 20, 9))).request, undefined);
        assert.equal(poll(volume(...reports(9, 20, 100))).request, undefined);
    });

    it("waits a minute for a missing report, and forever for a majority", () => {
        for (const [state, expected] of [
            [reports(9, 20), BEGINS],
            [[...reports(undefined, 20), "accepted-0 accepted-earlier 9"], undefined],
        ] as const) {
            const shell = volume(...state);
            assert.equal(poll(shell).request, undefined);
            assert.equal(poll(shell, at(1059)).request, undefined);
            assert.equal(poll(shell, at(1060)).request, expected);
        }
    });

    for (const [what, state, code, why] of [
        ["a member that was not rolled back", [], "wget() { :; }", /not rolled back.* Run etcd-cluster recover/],
        ["a finished request", ["recover-from 0 a"], "", /Run pulumi config rm recoverFrom/],
        ["a recovery that has begun", [`recovery-begun 2 ${NONCE}`], "", /WAITING to rejoin/],
        ["a recovered cluster", [`recovered 2 ${NONCE}`], "", /WAITING to rejoin/],
    ] as const) {
        it(`never replaces ${what}`, () => {
            const { said, request } = poll(volume(...reports(9, 20, 9), ...state), code);
            assert.match(said, why);
            assert.equal(request, undefined);
        });
    }
});
