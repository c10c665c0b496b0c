// A tool such as Velero has restored a whole namespace under another name. The manual's steps give the copy a stack of its own.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { createBackupClaim, ON_VOLUME } from "../../support/e2e/backups";
import { hashOfData, seed } from "../../support/e2e/data";
import { EtcdView } from "../../support/e2e/etcd";
import { copyNamespace } from "../../support/e2e/namespace-copy";
import { EtcdStack } from "../../support/e2e/stack";
import { printedKeepStep, runbook, typed, typedIn } from "../../support/runbook";
import { waitFor } from "../../support/shell/wait";

/** With `deletePvcsOnDestroy`, a plain deletion of the copied StatefulSet would delete the data. */
const SETTINGS = { replicas: 2, deletePvcsOnDestroy: "true", backup: ON_VOLUME, clients: { orders: { admin: true } } };

const [DELETE_COPIES, SHOW_REVISIONS, RESTORE] = runbook("Volumes from another namespace", "docs/old-volumes.md") as [
    string,
    string,
    string,
];

const uids = (stack: EtcdStack, kinds: string) =>
    stack.kubectl("get", kinds, "-o", "jsonpath={.items[*].metadata.uid}");

describe("a namespace that was copied under another name", () => {
    it("gets a stack with all its data by the manual's steps, which spare the original", () =>
        EtcdStack.with(SETTINGS, async (original) => {
            await createBackupClaim(original);
            await original.upped();
            const source = await EtcdView.of(original);
            const hash = await seed(source, 1);
            const pods = await source.pods();
            const objects = await uids(original, "statefulset,service,configmap,secret");
            // The steps delete nothing where the volumes are no copies. Meanwhile etcd commits the last writes to its database.
            await typed(original, DELETE_COPIES);
            assert.equal(await uids(original, "statefulset,service,configmap,secret"), objects);
            await source.sameData();

            await EtcdStack.with(SETTINGS, async (copy) => {
                await copyNamespace(original, copy);
                await deleteCopies(copy, original.namespace);
                const keep = printedKeepStep((await copy.preview()).text);
                await assert.rejects(typed(copy, keep), /the kept volumes have no quorum/);
                assert.equal((await typed(copy, SHOW_REVISIONS)).match(/REVISION/g)?.length, 2);
                await typedIn(fs.mkdtempSync(path.join(process.env.TEST_WORK!, "restore-")), copy, RESTORE);

                const view = await EtcdView.of(copy);
                await view.settled(2);
                assert.equal(await hashOfData(view), hash);
                assert.notEqual(await view.clusterId(), await source.clusterId());
            });
            assert.deepEqual([await source.pods(), await hashOfData(source)], [pods, hash]);
        }));
});

/** The first step, which must keep the PVCs and the user's own objects. */
async function deleteCopies(copy: EtcdStack, origin: string): Promise<void> {
    assert.match((await copy.preview()).text, /exists already[^]*'Volumes from another namespace'/);
    const status = () => copy.kubectl("logs", `${copy.name}-0`, "--container", "etcd");
    await waitFor("the fence", async () => (await status()).includes(`copied from namespace ${origin}`), {
        limit: 180,
        interval: 2000,
    });
    await copy.kubectl("create", "secret", "generic", "own");
    await copy.kubectl("label", "secret", "own", `k8s-app=${copy.name}`);
    const claims = await uids(copy, "pvc");

    await typed(copy, DELETE_COPIES);
    assert.equal(await uids(copy, "pvc"), claims);
    assert.equal(await copy.kubectl("get", "pvc", "-o", "jsonpath={..deletionTimestamp}{..ownerReferences}"), "");
    assert.equal(await copy.kubectl("get", "secret", "-o", "name"), "secret/own");
}
