// The restores from S3 that the journey does not cover, with the commands in docs/disaster-recovery.md.
import assert from "assert";

import { Bucket } from "../../support/bucket";
import { backUp, loseAllVolumes, restoreIntoNewStack, unsetRestore } from "../../support/e2e/backups";
import { hashOfData, seed } from "../../support/e2e/data";
import { EtcdView } from "../../support/e2e/etcd";
import { EtcdStack } from "../../support/e2e/stack";
import { runbook, typed } from "../../support/runbook";
import { login, put } from "../../support/shell/client";

const MEMBERS = 2;
/** Too much to restore onto volumes of the initial size. */
const MEGABYTES = 60;

describe("a restore", () => {
    it("rolls back on resized volumes, fills a new stack, and reports when it leaves the cluster down", async function () {
        this.timeout(2_400_000);
        await Bucket.with(async (bucket) => {
            // With an explicit quota and flags, the larger volumes restart no member.
            const etcdFlags = { "snapshot-count": "100", "snapshot-catchup-entries": "100" };
            const small = { replicas: MEMBERS, storageSize: "300Mi", quotaBackendBytes: "200Mi", etcdFlags };
            await EtcdStack.with(small, async (stack) => {
                await bucket.giveKeysTo(stack.namespace);
                await stack.upped();
                await stack.configureAll({ backup: bucket.backup, storageSize: "1Gi" });
                await stack.upped();
                const view = await EtcdView.of(stack);
                const hash = await seed(view, MEGABYTES);
                await backUp(stack, "first");

                await rollsBack(stack, view, hash);
                const told = ["get", "events", "--field-selector=reason=Restoring,type=Warning", "-o", "yaml"];
                assert.match(
                    await stack.kubectl(...told),
                    /restoring backup infra-etcd-cluster\/[0-9a-f]+\/\d{8}T\d{6}Z-/,
                );
                const exec = ["exec", `${stack.name}-1`, "-c", "etcd", "--", "/toolbox/ls", "/var/run/etcd"];
                assert.doesNotMatch(await stack.kubectl(...exec), /backup-/, "the file was not deleted");
                const log = await stack.kubectl("logs", `job/${stack.name}-restore`, "--all-containers");
                for (const text of [log, await stack.exported()]) {
                    assert.ok(!text.includes(bucket.keys.secret), "the store's secret key leaked");
                }
                await unsetRestore(stack);

                await loseAllVolumes(stack);
                await Promise.all([
                    isRefused(stack).then(() => staysDown(stack)),
                    EtcdStack.with({ replicas: 1 }, (other) => isRestoredInto(other, bucket, view.password, hash)),
                ]);
            });
        });
    });
});

/** `up` fails with the reason, and the members keep waiting. */
async function isRefused(stack: EtcdStack): Promise<void> {
    await stack.configure({ recoverFrom: 0, recoverSnapshot: "backup:2001-01-01T00:00:00Z" });
    const { ok, text, told } = await stack.up();
    assert.equal(ok, false, text);
    const why =
        /not restored: no verified backup of infra-etcd-cluster was taken at or before 20010101T000000Z; .*Nothing was changed/;
    assert.ok(
        told.some((line) => why.test(line)),
        text,
    );
    assert.match(await stack.kubectl("get", "configmap", `${stack.name}-formation`, "-o", "yaml"), /formed: /);
}

/** Unsetting the request of a failed restore changes no member, and must not pass for success. */
async function staysDown(stack: EtcdStack): Promise<void> {
    await stack.unset("recoverFrom");
    await stack.unset("recoverSnapshot");
    const { ok, text } = await stack.up();
    assert.equal(ok, false, text);
    assert.match(text, /the cluster is down: no pod has data, no other member answers/);
}

/** Rolls a serving cluster with damaged data back to a backup, as documented. */
async function rollsBack(stack: EtcdStack, view: EtcdView, hash: string): Promise<void> {
    await put(view.endpoint, "seed/000000", "spoiled", await login(view.endpoint, view.password));
    const [lines] = runbook("Roll back to an earlier backup", "docs/disaster-recovery.md") as [string];
    await typed(stack, lines.replace(/backup:\S+/, "backup:latest"));
    await view.complete(MEMBERS);
    assert.equal(await hashOfData(view), hash);
}

/** Restores into a new stack as documented. The new stack's root password replaces the old one. */
async function isRestoredInto(stack: EtcdStack, bucket: Bucket, old: string, hash: string): Promise<void> {
    await bucket.giveKeysTo(stack.namespace);
    await stack.configureAll({ backup: bucket.backup });
    await restoreIntoNewStack(stack, old);
    const view = await EtcdView.of(stack);
    await view.complete(1);
    assert.notEqual(view.password, old);
    assert.equal(await hashOfData(view), hash);
    await assert.rejects(login(view.endpoint, old), /authentication failed/);
}
