// The count of members that the rollout reports, and `pulumi up` shows.
import assert from "node:assert/strict";

import { Shell } from "../support/shell/functions";

const DONE = "0 a new True yes\n1 b new True yes\n2 c new True yes\n";

/** Reports twice. Returns the messages of the events that were written. */
function report(shell: Shell, replicas = 3): string[] {
    shell.with({ JOB_NAME: "rollout", JOB_UID: "uid" }).run(
        `STS_REPLICAS=${replicas} REVISION=new
        kube() { cat "$5" >>"$STATE_DIR/written"; }
        cluster_state_read || true
        report_count
        report_count`,
    );
    const lines = shell.file("state/written")?.split("\n") ?? [];
    return lines.map((line) => (JSON.parse(line) as { message: string }).message);
}

const withPods = (pods: string): Shell => new Shell(["rollout/rollout"]).has("state/pods", pods);
const count = (done: number): string[] => [`${done} of 3 members are Ready and up to date`];

describe("the rollout's count", () => {
    it("is written once for each value", () => {
        assert.deepEqual(report(withPods(DONE)), count(3));
    });

    it("leaves out a pod that is outdated, unready or missing", () => {
        assert.deepEqual(report(withPods("0 a old True yes\n1 b new True yes\n2 c new True yes\n")), count(2));
        assert.deepEqual(report(withPods("0 a new True yes\n1 b new False yes\n")), count(1));
    });

    it("leaves out a member that has yet to end revoked watches, or to get a new volume", () => {
        assert.deepEqual(report(withPods(DONE).clusterState("revoked 7", "revoked-2 7")), count(1));
        assert.deepEqual(report(withPods(DONE).has("state/outdated-pvcs", "1 pv-1 no\n4 pv-4 no\n")), count(2));
    });

    it("is not written before the StatefulSet was read", () => {
        assert.deepEqual(report(withPods(""), 0), []);
    });
});
