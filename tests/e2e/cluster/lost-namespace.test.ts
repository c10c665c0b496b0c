// A stack that has had a cluster never bootstraps another one unless the user asks for it.
import assert from "node:assert/strict";

import { Bucket } from "../../support/bucket";
import { backUp, loseAllVolumes, restoreLatest, unsetRestore } from "../../support/e2e/backups";
import { hashOfData, seed } from "../../support/e2e/data";
import { EtcdView } from "../../support/e2e/etcd";
import { kubectl } from "../../support/e2e/kubectl";
import { EtcdStack } from "../../support/e2e/stack";
import { login, readPrefix } from "../../support/shell/client";

/** Asserts that `pulumi up --refresh` starts no cluster, and returns the confirmation that it prints. */
async function refused(stack: EtcdStack): Promise<string> {
    const { ok, text } = await stack.up("--refresh");
    assert.ok(!ok, `an empty cluster was started:\n${text}`);
    assert.match(text, /refused to start an empty cluster.*recoverSnapshot backup:latest/);
    const state = await stack.kubectl("get", "configmap", `${stack.name}-formation`, "-o", "jsonpath={.data}");
    assert.doesNotMatch(state, /formed|started/);
    return /confirmEmptyCluster (\S+)/.exec(text)![1]!;
}

async function loseVolumesAndState(stack: EtcdStack): Promise<void> {
    await loseAllVolumes(stack);
    await stack.kubectl("delete", "configmap", `${stack.name}-formation`);
}

describe("a stack that has lost its data", () => {
    it("offers the restore after its namespace was deleted, and starts empty once per confirmation", () =>
        Bucket.with((bucket) =>
            EtcdStack.with({ replicas: 1 }, async (stack) => {
                await bucket.giveKeysTo(stack.namespace);
                await stack.configureAll({ backup: bucket.backup });
                await stack.upped();
                const view = await EtcdView.of(stack);
                const hash = await seed(view, 2);
                await backUp(stack, "first");

                await kubectl("delete", "namespace", stack.namespace);
                await stack.createNamespace();
                await bucket.giveKeysTo(stack.namespace);
                await refused(stack);
                await restoreLatest(stack);
                await unsetRestore(stack);
                assert.equal(await hashOfData(view), hash);

                await loseVolumesAndState(stack);
                const confirmEmptyCluster = await refused(stack);
                await stack.configure({ confirmEmptyCluster });
                await stack.upped();
                await view.settled(1);
                const token = await login(view.endpoint, view.password);
                assert.equal((await readPrefix(view.endpoint, "seed/", token)).size, 0);

                await loseVolumesAndState(stack);
                assert.notEqual(await refused(stack), confirmEmptyCluster);
            }),
        ));
});
