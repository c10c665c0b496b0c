// A database at its default quota is rolled back to a backup of the same size, on volumes that enforce their size.
import assert from "node:assert/strict";

import { Bucket } from "../../support/bucket";
import { cliOk } from "../../support/e2e/cli";
import { hashOfData, seed } from "../../support/e2e/data";
import { EtcdView } from "../../support/e2e/etcd";
import { EtcdStack } from "../../support/e2e/stack";

/** Large values leave the most WAL files beside the database. */
const VALUE_BYTES = 1_000_000;

describe("a full database is rolled back", () => {
    for (const storageSize of ["1Gi", "2Gi", "5Gi"]) {
        for (const replicas of [1, 3]) {
            it(`on ${replicas} of ${storageSize}`, () =>
                Bucket.with((bucket) =>
                    EtcdStack.with({ replicas, storageSize, backup: { ...bucket.backup } }, async (stack) => {
                        await bucket.giveKeysTo(stack.namespace);
                        await stack.upped();
                        const view = await EtcdView.of(stack);
                        await assert.rejects(seed(view, Infinity, VALUE_BYTES), /database space exceeded/);
                        await cliOk(stack, "backup now");
                        const hash = await hashOfData(view);
                        assert.match(await cliOk(stack, "etcdctl -- del seed/000000"), /^1/);
                        await cliOk(stack, "restore backup:latest --yes");
                        await view.settled(replicas);
                        assert.equal(await hashOfData(view), hash);
                    }),
                )).timeout(3_600_000);
        }
    }
});
