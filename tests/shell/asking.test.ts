// What a pod asks of other members, of the API server and of its clock, and what it makes of the answers.
import assert from "assert";

import { Shell } from "../support/shell/functions";
import { at } from "../support/shell/stubs";

const START = ["member/start"];

describe("another member", () => {
    it("serves when its readiness endpoint says so", () => {
        const ready = 'etcd_http_get() { [ "$1" = http://set-1.svc.default.svc.cluster.local:2381/readyz ]; }';
        assert.deepEqual(new Shell(START).run(`${ready}\netcd_serving 1 2`).out, ["1"]);
    });

    it("of a foreign cluster, which may be an old one, is read from before its list is believed", () => {
        const { said } = new Shell(START)
            .with({ JOIN_EXISTING: "url" })
            .run('etcd_ctl() { echo "$*" >&2; }\netcd_read_members url');
        assert.equal(said, "url get --limit=1 --keys-only /\nurl member list -w fields\n");
    });

    it("that names no cluster is not taken for one of cluster 0", () => {
        assert.deepEqual(new Shell(START).run('etcd_ctl() { :; }\netcd_read_members url\necho "[$CLUSTER]"'), {
            status: 0,
            out: ["[]"],
            said: "",
        });
    });
});

describe("the StatefulSet of a pod", () => {
    it("is not blamed when the API server does not answer", () => {
        const { out } = new Shell(START).run(
            '. "$SCRIPTS_DIR/lib/kube.sh"; . "$SCRIPTS_DIR/lib/cluster-state.sh"\ntimeout() { return 124; }\ncluster_state_read_with_statefulset || echo "$KUBE_ERROR"',
        );
        assert.deepEqual(out, ["no answer from the API server within 5 s"]);
    });

    it("is not said to have adopted the pod that it started", () => {
        const called = new Shell(START).run(
            `${at(1000)}\nkube_remember_statefulset\n${at(2000)}\nkube_remember_statefulset`,
        );
        assert.deepEqual(called, { status: 0, out: [], said: "" });
    });
});

describe("a wait", () => {
    it("is never over when nobody knows since when it lasts", () => {
        const isOver = (since: string) => new Shell(["lib/env"]).succeeds(`${at(1000)}\nclock_elapsed '${since}' 60`);
        assert.deepEqual(["940", "", "held"].map(isOver), [true, false, false]);
    });
});
