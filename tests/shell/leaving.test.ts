// A scale-down: the single steps of the member that leaves, and of those that take it out.
import assert from "assert";

import { Shell, voter } from "../support/shell/functions";
import { at, failing, named } from "../support/shell/stubs";

const START = ["member/start"];
const FOUR = [0, 1, 2, 3].map((ordinal) => voter(ordinal));

describe("a member that takes itself out", () => {
    const pod = () => new Shell(["member/pre-stop"], 3).has("data/member-id", "a3");
    const steps = (code: string) =>
        pod().run(
            `etcd_http_get() { :; }\ntransfer_leadership() { :; }\netcd_read_members() { :; }\nmembership_remove() { echo "removes $2"; }\n${code}\nremove_next a3`,
            FOUR,
        );

    it("says what it waits for only when its removal is refused", () => {
        assert.deepEqual(steps(""), { status: 0, out: ["removes a3"], said: "" });
        assert.match(
            steps("membership_remove() { CTL_ERROR=unhealthy; return 1; }").said,
            /leaving the cluster, but not yet: unhealthy\. Bring back the members that stay/,
        );
    });

    it("removes nobody when all are wanted, or the list cannot be read again", () => {
        for (const code of ["STS_REPLICAS=4 LEAVER_ID=a3", failing("etcd_read_members")]) {
            assert.deepEqual(steps(code), { status: 0, out: [], said: "" }, code);
        }
    });

    it("does not take silence for being out", () => {
        assert.equal(pod().succeeds(`${failing("etcd_http_get")}\nis_removed`), false);
    });

    it("is ended when its time is over, and no sooner", () => {
        const { out } = pod().run(`BEGIN=1000 NOW=1142
            clock_read() { :; }
            sleep() { NOW=$((NOW + $1)); if [ "$NOW" -gt 1150 ]; then exit; fi; }
            kill() { echo "ends $1 after $((NOW - BEGIN))"; }
            kill_at_deadline worker`);
        assert.deepEqual(out, ["ends worker after 145"]);
    });
});

describe("a member beyond the replicas that does not take itself out", () => {
    const looks = (shell: Shell, code: string) =>
        shell.run(
            `etcd_http_get() { :; }\netcd_read_members() { :; }\n${named("membership_remove")}\n${code}\nsurplus_reconcile || echo again`,
            FOUR,
        );

    it("is only noted at the first look, without a word in the log", () => {
        const shell = new Shell(START);
        assert.deepEqual(looks(shell, at(1000)), { status: 0, out: ["again"], said: "" });
        assert.equal(shell.file("state/surplus"), "1000 serves a3");
    });

    it("stays when the last look finds the StatefulSet being deleted", () => {
        const shell = new Shell(START).has("state/surplus", "1000 serves a3");
        assert.deepEqual(looks(shell, `${at(1008)}\nkube_read_statefulset() { STS_LIVE=no; }`).out, ["again"]);
        assert.deepEqual(looks(shell, at(1008)).out, ["membership_remove", "again"]);
    });
});
