// The restores from S3 that the journey does not cover, with the commands in docs/disaster-recovery.md.
import assert from "node:assert/strict";

import { Bucket } from "../../support/bucket";
import { backUp, loseAllVolumes, unsetRestore } from "../../support/e2e/backups";
import { hashOfData, seed } from "../../support/e2e/data";
import { EtcdView } from "../../support/e2e/etcd";
import { EtcdStack } from "../../support/e2e/stack";
import { runbook, typed } from "../../support/runbook";
import { call, login, put } from "../../support/shell/client";
import { waitFor } from "../../support/shell/wait";

const MEMBERS = 3;
/** Too much to restore onto volumes of the initial size. */
const MEGABYTES = 60;

describe("a restore", () => {
    it("rolls a serving cluster back once, works on resized volumes, and reports when it leaves the cluster down", async function () {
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

                const first = await rollsBack(stack, view, hash);
                const told = ["get", "events", "--field-selector=reason=Restoring,type=Warning", "-o", "yaml"];
                assert.match(await stack.kubectl(...told), /restoring backup:\d{8}T\d{6}Z-/);
                const exec = ["exec", `${stack.name}-0`, "-c", "etcd", "--", "/toolbox/ls", "/var/run/etcd"];
                assert.doesNotMatch(
                    await stack.kubectl(...exec),
                    /backup-|before-rollback/,
                    "the file was not deleted",
                );
                const log = await stack.kubectl("logs", `job/${stack.name}-restore`, "--all-containers");
                for (const text of [log, await stack.exported()]) {
                    assert.ok(!text.includes(bucket.keys.secret), "the store's secret key leaked");
                }
                await unsetRestore(stack);

                await loseAllVolumes(stack);
                await isRefused(stack);
                await staysDown(stack);

                // The new PVCs have the first size, which is too small for the backup.
                await stack.configure({ recoverFrom: 1, recoverSnapshot: `backup:${first}` });
                await stack.upped();
                await view.complete(MEMBERS);
                assert.equal(await hashOfData(view), hash);
            });
        });
    });
});

/** `up` fails with the reason, and the members keep waiting. */
async function isRefused(stack: EtcdStack): Promise<void> {
    await stack.configure({ recoverFrom: 0, recoverSnapshot: "backup:2001-01-01T00:00:00Z" });
    const { ok, text, told } = await stack.up();
    assert.equal(ok, false, text);
    const why = /not restored: backup:2001-01-01T00:00:00.000Z needs a name.*Nothing was changed/;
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

/** Rolls a serving cluster with damaged data back to a backup, and then undoes that, as documented. Returns the backup's name. */
async function rollsBack(stack: EtcdStack, view: EtcdView, hash: string): Promise<string> {
    await put(view.endpoint, "seed/000000", "spoiled", await login(view.endpoint, view.password));
    const writer = view.writer();
    const [request, confirm] = runbook("Roll back a serving cluster", "docs/config-procedures.md") as [string, string];
    const failed = await typed(stack, request.replace(/backup:\S+/, "backup:latest")).then(
        () => assert.fail("the rollback needs no confirmation"),
        ({ stdout }: { stdout: string }) => stdout,
    );
    const first = confirmationIn(failed);
    await view.complete(MEMBERS);

    // The writer would continue in the restored cluster, so it ends when the rollback has stopped its writes.
    const isStopped = async () => /NOSPACE/.test(JSON.stringify(await alarms(view)));
    const [output] = await Promise.all([
        typed(stack, confirm.replace("SOURCE@CLUSTER-ID", first)),
        waitFor("the alarm", isStopped, { limit: 600, interval: 500 }).then(() => writer.stop()),
    ]);
    await hasRolledBack(view);
    assert.equal(await hashOfData(view), hash);
    assert.ok(writer.acknowledged.size > 100);
    assert.equal((await writer.lost(view.endpoint)).length, writer.acknowledged.size);

    // The same confirmation does not work for another request.
    const [, safety] = /data before the rollback is kept: backup:([\w-]+)/.exec(output) ?? assert.fail(output);
    await stack.configure({ recoverSnapshot: `backup:${first.split("@")[0]}` });
    const again = await stack.up();
    assert.equal(again.ok, false, again.text);
    const id = confirmationIn(again.text).split("@")[1]!;
    assert.notEqual(id, first.split("@")[1]);

    await stack.configure({ recoverSnapshot: `backup:${safety}`, confirmRollback: `${safety}@${id}` });
    await stack.upped();
    await hasRolledBack(view);
    assert.deepEqual(await writer.lost(view.endpoint), []);
    await put(
        view.endpoint,
        "after",
        "the alarm in the safety backup is gone",
        await login(view.endpoint, view.password),
    );
    return first.split("@")[0]!;
}

/**
 * All members vote when `up` ends. Their pods were not recreated, so a probe that failed during a fast rollback can still
 * make one unready until the next probe.
 */
async function hasRolledBack(view: EtcdView): Promise<void> {
    const members = await view.members();
    assert.equal(members.filter(({ name, learner }) => name && !learner).length, MEMBERS);
    assert.deepEqual(await view.settled(MEMBERS), members);
}

const confirmationIn = (output: string) =>
    /'pulumi config set confirmRollback (\S+)'/.exec(output)?.[1] ?? assert.fail(output);

const alarms = async ({ endpoint, password }: EtcdView) =>
    call(endpoint, "maintenance/alarm", { action: "GET" }, await login(endpoint, password));
