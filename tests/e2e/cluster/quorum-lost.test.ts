// The runbook "Quorum lost", as printed, on a cluster whose other volumes are gone for good.
import assert from "node:assert/strict";

import { hashOfData, seed } from "../../support/e2e/data";
import { loseDiskOf } from "../../support/e2e/disks";
import { EtcdView } from "../../support/e2e/etcd";
import { EtcdStack } from "../../support/e2e/stack";
import { runbook, typed } from "../../support/runbook";

describe("the runbook for a lost quorum", () => {
    it("with Pulumi ends with every member Ready", () =>
        EtcdStack.with({ replicas: 3 }, async (stack) => {
            await stack.upped();
            const view = await EtcdView.of(stack);
            const hash = await seed(view, 1);
            await view.sameData();
            await Promise.all([0, 1].map((ordinal) => loseDiskOf(stack, ordinal)));
            await typed(stack, runbook("Recover from one member", "docs/config-procedures.md")[0]!);
            await view.complete(3);
            assert.equal(await hashOfData(view), hash);
        }));
});
