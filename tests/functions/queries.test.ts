// How a pod queries other members, the API server and its clock.
import assert from "node:assert/strict";

import { Shell } from "../support/shell/functions";
import { at } from "../support/shell/stubs";

const START = ["member/start"];

describe("another member", () => {
    it("serves when its readiness endpoint succeeds", () => {
        const ready = 'etcd_http_get() { [ "$1" = http://set-1.svc.default.svc.cluster.local:2381/readyz ]; }';
        assert.deepEqual(new Shell(START).run(`${ready}\netcd_serving 1 2`).out, ["1"]);
    });

    it("still counts as a vote under alarm CORRUPT, although it does not serve", () => {
        const corrupt = 'etcd_http_get() { [ "${1##*/}" = "readyz?exclude=data_corruption" ]; }';
        const serving = (args: string) => new Shell(START).run(`${corrupt}\netcd_serving ${args}`).out;
        assert.deepEqual([serving("1 2"), serving("--ignore-corruption 1 2")], [[], ["1", "2"]]);
    });

    it("of a foreign cluster gets a linearizable read before its list is trusted, because it may be old", () => {
        const { said } = new Shell(START)
            .with({ JOIN_EXISTING: "url" })
            .run('SERVER_VERSION=3.5.35\netcd_ctl() { echo "$*" >&2; }\netcd_read_members url');
        assert.equal(said, "url get --limit=1 --keys-only /\nurl member list -w fields\n");
    });

    it("of a foreign cluster gets more time for a login", () => {
        const { out } = new Shell(START)
            .has("secrets/root-password/password", "secret")
            .with({ JOIN_EXISTING: "old-0 old-1" })
            .run('timeout() { echo "$4"; }\netcd_ctl old-1 get /\netcd_ctl own get /');
        assert.deepEqual(out, ["--dial-timeout=8s", "--dial-timeout=2s"]);
    });

    it("that reports no cluster ID is not taken for a member of cluster 0", () => {
        assert.deepEqual(new Shell(START).run('etcd_ctl() { :; }\netcd_read_members url\necho "[$CLUSTER]"'), {
            status: 0,
            out: ["[]"],
            said: "",
        });
    });
});

describe("a pod's StatefulSet", () => {
    it("is not reported missing when the API server does not answer", () => {
        const { out } = new Shell(START).run(
            '. "$SCRIPTS_DIR/lib/kube.sh"; . "$SCRIPTS_DIR/lib/cluster-state.sh"\ntimeout() { return 124; }\ncluster_state_read_with_statefulset || echo "$KUBE_ERROR"',
        );
        assert.deepEqual(out, ["no answer from the API server within 5 s"]);
    });

    it("is not reported to have adopted a pod that it started", () => {
        const called = new Shell(START).run(
            `${at(1000)}\nkube_remember_statefulset\n${at(2000)}\nkube_remember_statefulset`,
        );
        assert.deepEqual(called, { status: 0, out: [], said: "" });
    });
});

describe("a timer", () => {
    it("never elapses without a valid start time", () => {
        const elapsed = (since: string) => new Shell(["lib/env"]).succeeds(`${at(1000)}\nclock_elapsed '${since}' 60`);
        assert.deepEqual(["940", "", "held"].map(elapsed), [true, false, false]);
    });
});
