// Someone else deletes the only member's PVC, or the suspended Jobs. Nothing is lost, and each refusal leads out as printed.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { Bucket } from "../../support/bucket";
import { loseAllVolumes } from "../../support/e2e/backups";
import { cli, cliOk, diagnosed } from "../../support/e2e/cli";
import { EtcdStack, type Settings } from "../../support/e2e/stack";
import { typedIn } from "../../support/runbook";
import { waitFor } from "../../support/shell/wait";

/** Runs a printed command in an empty directory, because it may save a snapshot. */
const follow = (stack: EtcdStack, command: string) =>
    typedIn(fs.mkdtempSync(path.join(process.env.TEST_WORK!, "printed-")), stack, command);

const deletePvc = (stack: EtcdStack) => stack.kubectl("delete", "pvc", `datadir-${stack.name}-0`, "--wait=false");

const oneMember = (settings: Settings, work: (stack: EtcdStack) => Promise<void>, bucket?: Bucket) =>
    EtcdStack.with({ replicas: 1, ...settings }, async (stack) => {
        await bucket?.giveKeysTo(stack.namespace);
        await stack.upped();
        stack.previews = true;
        await cliOk(stack, "etcdctl -- put greeting kept");
        await work(stack);
        await diagnosed(stack, undefined);
        assert.equal(await cliOk(stack, "etcdctl -- get greeting --print-value-only"), "kept\n");
    });

const REFUSED = /refused to restart \S+-0: its PVC is being deleted.* Next: etcd-cluster doctor/;

describe("the only member, whose PVC is being deleted,", () => {
    it("is not restarted until new members have copied its data", () =>
        oneMember({}, async (stack) => {
            await deletePvc(stack);
            await stack.configure({ restartTrigger: "now" });
            await assert.rejects(stack.upped(), REFUSED);
            const { status, stderr } = await cli(stack, "restart --yes");
            assert.deepEqual([status, /Next: etcd-cluster doctor/.test(stderr)], [3, true], stderr);
            await follow(stack, (await diagnosed(stack, "volume-deleted")).next);
        }));

    it("keeps its volume if etcd is down, and a fix needs a restart", () =>
        oneMember({ imagePullPolicy: "Never" }, async (stack) => {
            await stack.kubectl("set", "image", `pod/${stack.name}-0`, "etcd=etcd.invalid/etcd:none");
            await deletePvc(stack);
            await stack.configure({ restartTrigger: "now" });
            await assert.rejects(stack.upped(), REFUSED);
            await follow(stack, (await diagnosed(stack, "volume-at-risk")).next);
            await stack.upped();
        }));
});

async function restoreAfterSweep(stack: EtcdStack): Promise<void> {
    await cliOk(stack, "backup now");
    const hasWindow = async () => JSON.parse(await cliOk(stack, "backup list --windows -o json")).length > 0;
    await waitFor("the archiver's first base", hasWindow, { limit: 300, interval: 5000 });
    await stack.kubectl("delete", "jobs", "--field-selector", "status.successful=0");
    const { problem, next } = await diagnosed(stack, "templates-missing");
    assert.match(problem, /-restore-template, \S+-backup-list, \S+-replay-template/);
    assert.match((await stack.upped()).text, /the Job \S+-restore-template was deleted/);

    await loseAllVolumes(stack);
    const isLost = async () => (await cli(stack, "doctor -o json")).stdout.includes("all-volumes-lost");
    await waitFor("the empty member", isLost, { limit: 180, interval: 2000 });
    await diagnosed(stack, "templates-missing");
    const { status, stderr } = await cli(stack, "restore backup:latest --yes");
    assert.deepEqual([status, stderr.includes(`Next: ${next}`)], [3, true], stderr);
    await follow(stack, next);
    await cliOk(stack, "restore backup:latest --yes");
}

describe("a sweep of unfinished Jobs", () => {
    it("is named by the doctor, by pulumi up and by a restore, whose repair works without a quorum", () =>
        Bucket.with((bucket) =>
            oneMember({ backup: { ...bucket.backup, recoveryWindow: "1d" } }, restoreAfterSweep, bucket),
        ));
});
