// `etcd-cluster` when it cannot see, runs twice, or is killed. A client writes throughout the repairs.
import assert from "node:assert/strict";

import { createBackupClaim, hasRequestedRestore, ON_VOLUME } from "../../support/e2e/backups";
import { cli, cliOk, diagnosed, killedWhen, repaired } from "../../support/e2e/cli";
import { EtcdView } from "../../support/e2e/etcd";
import { killedAfter, withoutExec } from "../../support/e2e/faulty-kubectl";
import { EtcdStack } from "../../support/e2e/stack";
import { Writer } from "../../support/shell/client";
import { waitFor } from "../../support/shell/wait";

describe("etcd-cluster under stress", function () {
    this.bail(true);
    let stack: EtcdStack;
    let view: EtcdView;

    const claims = async () =>
        (await stack.kubectl("get", "pvc", "-l", "app=etcd", "-o", "jsonpath={.items[*].metadata.uid}")).split(" ");
    const state = (key: string) =>
        stack.kubectl("get", "configmap", `${stack.name}-formation`, "-o", `jsonpath={.data.${key}}`);
    const greeting = () => cliOk(stack, "etcdctl -- get greeting --print-value-only");

    async function losingNoWrite(work: () => Promise<void>): Promise<void> {
        const writer = new Writer(() => [view.endpoint], view.password, `w/${Date.now()}/`, "root", 100);
        await work().finally(() => writer.stop());
        await view.settled(3);
        assert.ok(writer.acknowledged.size > 0);
        assert.deepEqual(await writer.lost(view.endpoint), []);
    }

    before(async () => {
        stack = await EtcdStack.create({ backup: ON_VOLUME });
        await createBackupClaim(stack);
        await stack.upped();
        view = await EtcdView.of(stack);
        await cliOk(stack, "etcdctl -- put greeting old");
        await cliOk(stack, "backup now");
    });

    after(() => stack?.remove());

    it("changes nothing while it cannot see the members", async () => {
        const [blind, before] = [withoutExec(stack), await claims()];
        await diagnosed(blind, "cannot-see");
        for (const words of [
            "restore backup:latest --replace 0,1,2",
            "recover",
            "member replace 0",
            "restart 0",
            "reclaim",
        ]) {
            const { status, stderr } = await cli(blind, `${words} --yes`);
            assert.equal(status, 3, stderr);
        }
        assert.deepEqual(await claims(), before);
    });

    it("replaces only one of two members at the same time", () =>
        losingNoWrite(async () => {
            const before = await claims();
            const both = await Promise.all([1, 2].map((ordinal) => cli(stack, `member replace ${ordinal} --yes`)));
            assert.deepEqual(
                both.map(({ status }) => status).sort(),
                [0, 3],
                both.map(({ stderr }) => stderr).join("\n"),
            );
            assert.equal((await claims()).filter((uid) => !before.includes(uid)).length, 1);
        }));

    it("finishes a replacement that was killed with the lock, which keeps the rollout and other members waiting", () =>
        losingNoWrite(async () => {
            await cli(killedAfter(stack, "*delete*/persistentvolumeclaims/*"), "member replace 1 --yes");
            assert.match(await state("lock"), /etcd-cluster member replace 1/);
            assert.equal((await cli(stack, "member replace 2 --yes")).status, 3);
            await stack.configure({ restartTrigger: "now" });
            const [{ told }] = await Promise.all([stack.upped(), repaired(stack, "volume-deleted")]);
            assert.match(told.join("\n"), /member replace 1 .*holds the lock|PVC of \S+-1 is being deleted/);
        }));

    it("does not carry out a restore that was killed before its request", async () => {
        await cli(killedAfter(stack, '*" patch job "*false*'), "restore backup:latest --yes");
        assert.match(await stack.kubectl("get", "jobs", "-o", "name"), /-restore-now$/m);
        await cliOk(stack, "etcdctl -- put greeting new");
        const { status, stderr } = await cli(stack, "restore backup:latest");
        assert.deepEqual([status, /not confirmed/.test(stderr)], [3, true], stderr);
        assert.equal(await greeting(), "new\n");
    });

    it("restores again after a restore that finished unwatched", async () => {
        await killedWhen(stack, "restore backup:latest --yes", () => hasRequestedRestore(stack));
        assert.match(JSON.parse((await cli(stack, "status -o json")).stdout).request, /^a restore of /);
        await waitFor("the restore", () => state("recovered"), { limit: 600, interval: 2000 });
        await view.settled(3);
        assert.equal(await greeting(), "old\n");

        await cliOk(stack, "backup now");
        await cliOk(stack, "etcdctl -- put greeting mistake");
        const { recovered, alreadyDone, plan } = JSON.parse(await cliOk(stack, "restore backup:latest --yes -o json"));
        assert.deepEqual(
            [recovered, alreadyDone, plan.context, plan.namespace],
            [true, false, "local", stack.namespace],
        );
        assert.equal(await greeting(), "old\n");
    });

    it("finishes a restore that was killed after it had replaced the data", async () => {
        await cliOk(stack, "backup now");
        const earlier = await state("recovered");
        await killedWhen(stack, "restore backup:latest --yes", async () => (await state("recovered")) !== earlier);
        await view.settled(3);
        await cliOk(stack, "etcdctl -- put greeting later");
        assert.equal(JSON.parse(await cliOk(stack, "restore backup:latest --yes -o json")).alreadyDone, true);
        assert.equal(await greeting(), "later\n");
        assert.doesNotMatch(await stack.kubectl("get", "jobs", "-o", "name"), /-now$/m);
    });
});
