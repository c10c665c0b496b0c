// Planned restarts behind a DNS cache. How long writes pause is for `npm run bench:dns`; the rolling change is part of the journey.
import assert from "assert";

import { EtcdStack } from "../../support/e2e/stack";
import { firstUp } from "../../support/e2e/first-up";
import { drainAllNodes, restartLoop } from "../../support/e2e/planned-restarts";
import { readyMeansReachable } from "../../support/reachability";

describe("behind a DNS cache of 30 s", () => {
    it("the documented restart loop and node drains never find a member Ready before its name leads to it", () =>
        EtcdStack.with({ affinity: "hard" }, async (stack) => {
            const { view } = await firstUp(stack, 3);
            const members = await view.members();
            assert.equal(await readyMeansReachable(view, () => restartLoop(stack)), 3);
            assert.equal(await readyMeansReachable(view, () => drainAllNodes(stack, view)), 3);
            assert.deepEqual(await view.complete(3), members);
        }));
});
