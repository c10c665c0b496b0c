// What a pod asks of other members, of the API server and of its clock, and what it makes of the answers.
import assert from "assert";

import { Shell } from "../support/shell/functions";
import { at } from "../support/shell/stubs";

const START = ["start"];

describe("another member", () => {
    it("serves when its readiness endpoint says so", () => {
        const ready = 'fetch() { [ "$1" = http://set-1.svc.default.svc.cluster.local:2381/readyz ]; }';
        assert.deepEqual(new Shell(START).run(`${ready}\nserving 1 2`).out, ["1"]);
    });

    it("of a foreign cluster, which may be an old one, is read from before its list is believed", () => {
        const { said } = new Shell(START).with({ JOIN_EXISTING: "url" }).run('ctl() { echo "$*" >&2; }\nread_list url');
        assert.equal(said, "url get --limit=1 --keys-only /\nurl member list -w fields\n");
    });

    it("that names no cluster is not taken for one of cluster 0", () => {
        assert.deepEqual(new Shell(START).run('ctl() { :; }\nread_list url\necho "[$CLUSTER]"'), {
            status: 0,
            out: ["[]"],
            said: "",
        });
    });
});

describe("the StatefulSet of a pod", () => {
    it("is not blamed when the API server does not answer", () => {
        const { out } = new Shell(START).run(
            '. "$REAL_KUBE"\ntimeout() { return 124; }\nread_objects || echo "$KUBE_ERROR"',
        );
        assert.deepEqual(out, ["no answer from the API server within 5 s"]);
    });

    it("is not said to have adopted the pod that it started", () => {
        const called = new Shell(START).run(`${at(1000)}\nremember_statefulset\n${at(2000)}\nremember_statefulset`);
        assert.deepEqual(called, { status: 0, out: [], said: "" });
    });
});

describe("a wait", () => {
    it("is never over when nobody knows since when it lasts", () => {
        const isOver = (since: string) => new Shell(["common"]).succeeds(`${at(1000)}\nis_over '${since}' 60`);
        assert.deepEqual(["940", "", "held"].map(isOver), [true, false, false]);
    });
});
