// The causes that `etcd-cluster doctor` finds in a cluster of any size. Each case runs the printed command to repair it.
import assert from "node:assert/strict";
import * as fs from "fs";

import { DAMAGE } from "../../support/corruption";
import { createBackupClaim, ON_VOLUME } from "../../support/e2e/backups";
import { cli, cliOk, diagnosed, repaired, shell } from "../../support/e2e/cli";
import { fill, volumeOf, volumeOfClaim } from "../../support/e2e/disks";
import { EtcdView } from "../../support/e2e/etcd";
import { killContainer } from "../../support/e2e/faults";
import { EtcdStack } from "../../support/e2e/stack";
import { runbook, typedIn } from "../../support/runbook";
import { call, login, put } from "../../support/shell/client";

describe("etcd-cluster doctor repairs", function () {
    this.bail(true);
    let stack: EtcdStack;
    let view: EtcdView;

    before(async () => {
        const clients = { orders: { access: [{ prefix: "/" }] } };
        stack = await EtcdStack.create({ replicas: 1, quotaBackendBytes: "32Mi", backup: ON_VOLUME, clients });
        await createBackupClaim(stack);
        await stack.upped();
        view = await EtcdView.of(stack);
        await cliOk(stack, "etcdctl -- put greeting hello");
    });

    afterEach(async () => assert.equal(await cliOk(stack, "etcdctl -- get greeting"), "greeting\nhello\n"));

    after(() => stack?.remove());

    it("a database that is nearly full", async () => {
        const token = await login(view.endpoint, view.password);
        const size = async () => Number((await call(view.endpoint, "maintenance/status", {}, token)).dbSize);
        while ((await size()) < 0.8 * 32 * 2 ** 20) {
            await put(view.endpoint, "large", "x".repeat(100_000), token);
        }
        await repaired(stack, "quota-low");
    });

    it("a failed backup, once the store has free space", async () => {
        const ballast = fill(await volumeOfClaim(stack, ON_VOLUME.volume));
        assert.equal((await cli(stack, "backup now")).status, 1);
        await diagnosed(stack, "backup-failed");
        fs.rmSync(ballast);
        await repaired(stack, "backup-failed");
    });

    for (const [kind, suffix, id] of [
        ["cronjob", "-backup", "backup-not-scheduled"],
        ["networkpolicy,poddisruptionbudget", "", "protection-missing"],
        ["statefulset", "", "statefulset-missing"],
        ["configmap", "-formation", "cluster-state-missing"],
    ] as const) {
        it(`a deleted ${kind}`, async () => {
            await stack.kubectl("delete", kind, `${stack.name}${suffix}`, "--cascade=orphan");
            await repaired(stack, id);
        });
    }

    it("a corrupt WAL on the only volume", async () => {
        await cliOk(stack, "backup now");
        DAMAGE["a damaged WAL"](await volumeOf(stack, 0));
        killContainer((await view.pods())[0]!.containerId);
        await repaired(stack, "all-volumes-lost");
    });

    it("a fence for a recovery that never happened", async () => {
        await stack.kubectl("scale", "statefulset", stack.name, "--replicas=0");
        await stack.kubectl("wait", "--for=delete", `pod/${stack.name}-0`, "--timeout=180s");
        fs.writeFileSync(`${await volumeOf(stack, 0)}/newer-life`, "1 never");
        const edit = JSON.stringify({ data: { recovered: "1 never" } });
        await stack.kubectl("patch", "configmap", `${stack.name}-formation`, "--type=merge", "-p", edit);
        await stack.kubectl("scale", "statefulset", stack.name, "--replicas=1");
        const { advice } = await diagnosed(stack, "fenced");
        assert.equal((await shell(stack, /kubectl .*/.exec(advice!)![0])).status, 0);
        await diagnosed(stack, undefined);
    });

    it("a volume from another namespace", async () => {
        fs.writeFileSync(`${await volumeOf(stack, 0)}/namespace`, "elsewhere");
        await stack.kubectl("delete", "pod", `${stack.name}-0`);
        const { next } = await diagnosed(stack, "other-namespace");
        // This stack is the volume's own, so the doctor takes the place of the last step's pulumi up.
        const lastStep = runbook("Volumes from another namespace", "docs/old-volumes.md").at(-1)!;
        const commands = lastStep.replace(/ &&\s+pulumi up/, "");
        const firstCommand = /^etcd-cluster snapshot save \S+\.db --member 0 /;
        [next, commands].forEach((text) => assert.match(text.trimStart(), firstCommand));
        await typedIn(fs.mkdtempSync(`${process.env.TEST_WORK}/snapshot-`), stack, commands);
        await diagnosed(stack, undefined);
    });

    it("a root password that someone changed in etcd", async () => {
        await cliOk(stack, "etcdctl -- user passwd root --interactive=false", "changed-password\n");
        assert.equal((await cli(stack, "status")).status, 1);
        await stack.kubectl("delete", "pod", `${stack.name}-0`);
        await repaired(stack, "wrong-root-password", "changed-password");
    });
});
