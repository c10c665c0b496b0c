// A new stack never starts empty beside backups of its name, and a restore that stays in the config runs once.
import assert from "node:assert/strict";

import { Bucket } from "../../support/bucket";
import { backUp, loseAllVolumes } from "../../support/e2e/backups";
import { hashOfData, seed } from "../../support/e2e/data";
import { EtcdView } from "../../support/e2e/etcd";
import { changed, EtcdStack } from "../../support/e2e/stack";
import { typed } from "../../support/runbook";

/** Asserts that the update starts no cluster, and returns its error. */
async function refused(stack: EtcdStack, ...args: string[]): Promise<string> {
    const { ok, text } = await stack.up(...args);
    assert.ok(!ok, `a cluster was started:\n${text}`);
    const state = await stack.kubectl("get", "configmap", `${stack.name}-formation`, "-o", "jsonpath={.data}");
    assert.doesNotMatch(state, /formed|started/);
    return /failed: (refused to start an empty cluster.*)/.exec(text)?.[1] ?? assert.fail(text);
}

describe("a new stack whose store has backups of its name", () => {
    const bucket = new Bucket();
    let lost: EtcdStack;
    let stack: EtcdStack;
    let hash: string;

    before(async () => {
        await bucket.start();
        const settings = { replicas: 1, backup: { ...bucket.backup } };
        [lost, stack] = await Promise.all([EtcdStack.create(settings), EtcdStack.create(settings, "etcd-deployer")]);
        await bucket.giveKeysTo(lost.namespace);
        await lost.upped();
        hash = await seed(await EtcdView.of(lost), 1);
        await backUp(lost, "last");
        await lost.remove();
    });

    afterEach(async function () {
        if (this.currentTest?.state === "failed") {
            console.log(await stack.report());
        }
    });

    after(() => Promise.all([lost?.remove(), stack?.remove(), bucket.remove()]));

    it("stops while the store cannot be read", async () => {
        const secret = bucket.backup.s3!.secret as string;
        await stack.kubectl("create", "secret", "generic", secret);
        const error = await refused(stack);
        assert.match(error, /cannot be read: the store's Secret .* has no access-key-id/);
        assert.doesNotMatch(error, /confirmEmptyCluster/);
        await stack.kubectl("delete", "secret", secret);
    });

    it("searches again, and stops with the newest point and all that a restore needs", async () => {
        await bucket.giveKeysTo(stack.namespace);
        const error = await refused(stack);
        assert.match(
            error,
            new RegExp(`newest point is backup:.*namespace ${lost.namespace}.* version 3.*, storageSize 1Gi`),
        );
        assert.match(error, /etcd-cluster restore, or .* recoverSnapshot backup:latest .* confirmEmptyCluster /);
        await stack.kubectl("get", `job/${stack.name}-restore-template`, `role/${stack.name}-restore-template`);
    });

    it("restores with one key and one update, and the key may stay", async () => {
        await stack.configure({ recoverSnapshot: "backup:latest" });
        await stack.upped();
        assert.equal(await hashOfData(await EtcdView.of(stack)), hash);
        assert.deepEqual(changed(await stack.preview("--refresh")), {});
    });

    it("does not run that request again after a second loss, until it is repeated as printed", async () => {
        await loseAllVolumes(stack);
        await stack.kubectl("delete", `configmap/${stack.name}-formation`, `job/${stack.name}-restore`);
        const [repeat] =
            /pulumi up --replace '[^']+'/.exec(await refused(stack, "--refresh")) ?? assert.fail("no way on");
        await typed(stack, repeat);
        assert.equal(await hashOfData(await EtcdView.of(stack)), hash);
    });
});
