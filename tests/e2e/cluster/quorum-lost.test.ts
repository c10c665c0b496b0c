// The runbook "Quorum lost", as printed, on a cluster whose other volumes are gone for good.
import assert from "node:assert/strict";

import { Bucket } from "../../support/bucket";
import { loseAllVolumes } from "../../support/e2e/backups";
import { cliOk, repaired } from "../../support/e2e/cli";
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

    it("with the command raises the revision, and backup:latest still finds the backup from before", () =>
        Bucket.with((bucket) =>
            EtcdStack.with({ replicas: 3 }, async (stack) => {
                stack.previews = true;
                await bucket.giveKeysTo(stack.namespace);
                await stack.configureAll({ backup: bucket.backup });
                await stack.upped();
                const view = await EtcdView.of(stack);
                const hash = await seed(view, 1);
                await view.sameData();
                await cliOk(stack, "backup now");
                const seen = await view.revision();
                await Promise.all([0, 1].map((ordinal) => loseDiskOf(stack, ordinal)));

                await repaired(stack, "quorum-lost");
                await view.complete(3);
                assert.equal(await hashOfData(view), hash);
                assert.ok((await view.revision()) > seen + 1e9, "the revision must jump ahead");
                await stack.upped();

                await loseAllVolumes(stack);
                await repaired(stack, "all-volumes-lost");
                assert.equal(await hashOfData(view), hash);
                for (const outcome of [await stack.only("destroy"), await stack.destroy()]) {
                    assert.ok(outcome.ok, outcome.text);
                }
            }),
        ));
});
