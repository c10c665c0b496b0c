// The steps of a scale-down, in the departing member and in the members that remove it.
import assert from "node:assert/strict";

import { Shell, voter } from "../support/shell/functions";
import { at, failing, named } from "../support/shell/stubs";

const START = ["member/start"];
const FOUR = [0, 1, 2, 3].map((ordinal) => voter(ordinal));

describe("a member that removes itself", () => {
    const pod = () => new Shell(["member/pre-stop"], 3).has("data/member-id", "a3");
    const steps = (code: string) =>
        pod().run(
            `etcd_http_get() { :; }\nleadership_transfer() { :; }\netcd_read_members() { :; }\nmembership_remove() { echo "removes $2"; }\n${code}\nscale_down_take_turn a3`,
            FOUR,
        );

    it("reports a wait only when its removal is refused", () => {
        assert.deepEqual(steps(""), { status: 0, out: ["removes a3"], said: "" });
        assert.match(
            steps("membership_remove() { CTL_ERROR=unhealthy; return 1; }").said,
            /cannot leave the cluster yet: unhealthy\. Bring back the remaining members/,
        );
    });

    it("removes no member if none is surplus or the list cannot be reread", () => {
        for (const code of ["STS_REPLICAS=4 LEAVER_ID=a3", failing("etcd_read_members")]) {
            assert.deepEqual(steps(code), { status: 0, out: [], said: "" }, code);
        }
    });

    it("does not treat silence as its removal", () => {
        assert.equal(pod().succeeds(`${failing("etcd_http_get")}\nscale_down_is_removed`), false);
    });

    it("is stopped at the deadline, and no sooner", () => {
        const { out } = pod().run(`HOOK_BEGAN=1000 NOW=1142
            clock_read() { :; }
            sleep() { NOW=$((NOW + $1)); if [ "$NOW" -gt 1150 ]; then exit; fi; }
            kill() { echo "ends $1 after $((NOW - HOOK_BEGAN))"; }
            kill_at_deadline worker`);
        assert.deepEqual(out, ["ends worker after 145"]);
    });
});

describe("a surplus member that does not remove itself", () => {
    const reconcile = (shell: Shell, code: string) =>
        shell.run(
            `etcd_http_get() { :; }\netcd_read_members() { :; }\n${named("membership_remove")}\n${code}\nscale_down_reconcile || echo again`,
            FOUR,
        );

    it("is only recorded in the first round, without a log line", () => {
        const shell = new Shell(START);
        assert.deepEqual(reconcile(shell, at(1000)), { status: 0, out: ["again"], said: "" });
        assert.equal(shell.file("state/surplus"), "1000 serves a3");
    });

    it("stays if the final check finds the StatefulSet being deleted", () => {
        const shell = new Shell(START).has("state/surplus", "1000 serves a3");
        assert.deepEqual(reconcile(shell, `${at(1008)}\nkube_read_statefulset() { STS_LIVE=no; }`).out, ["again"]);
        assert.deepEqual(reconcile(shell, at(1008)).out, ["membership_remove", "again"]);
    });
});
