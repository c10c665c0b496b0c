// Planned restarts behind a DNS cache. `npm run bench:dns` measures the write gaps, and the journey covers a rolling
// change.
import assert from "assert";

import { EtcdStack } from "../../support/e2e/stack";
import { firstUp } from "../../support/e2e/first-up";
import { drainAllNodes, restartAll } from "../../support/e2e/planned-restarts";
import { readyMeansReachable } from "../../support/reachability";

describe("behind a DNS cache of 30 s", () => {
    it("a member is never Ready before its name resolves to it, in etcd-cluster restart or a node drain", () =>
        EtcdStack.with({ affinity: "hard" }, async (stack) => {
            const { view } = await firstUp(stack, 3);
            const members = await view.members();
            assert.equal(await readyMeansReachable(view, () => restartAll(stack)), 3);
            assert.equal(await readyMeansReachable(view, () => drainAllNodes(stack, view)), 3);
            assert.deepEqual(await view.complete(3), members);
        }));
});
