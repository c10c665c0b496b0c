// The runbook "Quorum lost", as printed, on a cluster whose other volumes are gone for good.
import assert from "assert";

import { hashOfData, seed } from "../../support/e2e/data";
import { EtcdView } from "../../support/e2e/etcd";
import { EtcdStack } from "../../support/e2e/stack";
import { runbook, typed } from "../../support/runbook";
import { waitFor } from "../../support/shell/wait";

describe("the runbook for a lost quorum", () => {
    it("shows the survivor, and ends with every member Ready", () =>
        EtcdStack.with({ replicas: 3 }, async (stack) => {
            await stack.upped();
            const view = await EtcdView.of(stack);
            const hash = await seed(view, 1);
            await view.sameData();
            const [survivors, deleteLost, recover] = runbook("Quorum lost", "docs/disaster-recovery.md");
            await Promise.all(
                [0, 1].map((ordinal) => typed(stack, deleteLost!.replaceAll("$NAME-1", `$NAME-${ordinal}`))),
            );
            const onlySurvivor = new RegExp(`^${stack.name}-2 .* [1-9]\\d* +0 +unhealthy$`, "m");
            await waitFor("the list of survivors", async () =>
                onlySurvivor.test(await typed(stack, `${survivors!.trim()} || true`)),
            );
            await typed(stack, recover!);
            await view.complete(3);
            assert.equal(await hashOfData(view), hash);
        }));
});
