// The doctor's advice when root cannot log in, and when kept volumes wait for a decision.
import assert from "node:assert/strict";

import { diagnose } from "../../../cli/diagnosis/diagnose";
import type { ClusterState } from "../../../components/etcd-cluster/for-cli";
import { member, view } from "../../support/unit/cli-view";

describe("the doctor, when etcd rejects the root password", () => {
    const RESET = /exec db-1 -c etcd -- \S+ \S+credentials.sh reset-password/;

    function advise(state: ClusterState, joinExisting?: string) {
        const rejected = { ...member(1, { status: "NOT READY\nreason-code: unready-password" }), isReady: false };
        const seen = view([member(0), rejected], { state });
        if (joinExisting) {
            seen.statefulSet!.spec!.template.spec!.containers[0]!.env!.push({
                name: "JOIN_EXISTING",
                value: joinExisting,
            });
        }
        return diagnose(seen, [])[0]!;
    }

    it("asks for the known password, and offers the reset", () => {
        const { next, advice } = advise({ recovered: "0 nonce snapshot.db", "rolled-out": "hash" });
        assert.match(next, /previousRootPassword/);
        assert.match(advice!, RESET);
    });

    it("offers no reset that would change a joined cluster", () => {
        assert.doesNotMatch(JSON.stringify(advise({}, "http://old:2379")), /reset-password/);
    });
});

describe("the doctor, beside confirmed volumes that do not start", () => {
    function next(field: string) {
        const status = `REFUSED\nreason-code: refused-other-cluster ${field}`;
        return diagnose(view([member(0, { status, hasQuorum: false, metrics: undefined })]), [])[0]!.next;
    }

    it("does not ask for the same confirmation again", () => {
        assert.match(next("confirm=0-0a1b2c3d"), /confirmKeptVolumes 0-0a1b2c3d && pulumi up$/);
        assert.match(next("missing=2"), /describe pod db-2$/);
    });

    it("prints no other text of a pod in a command", () => {
        assert.doesNotMatch(next("confirm=$(id)") + next("missing=$(id)"), /\$\(id\)/);
    });
});
