// The protection continues, or its end is reported, when the store changes or fails and when the schedule is suspended.
import assert from "node:assert/strict";

import { Bucket } from "../../support/bucket";
import { loseAllVolumes, restoreIntoNewStack } from "../../support/e2e/backups";
import { cli, cliOk, diagnosed, repaired } from "../../support/e2e/cli";
import { changed, EtcdStack } from "../../support/e2e/stack";
import { waitFor } from "../../support/shell/wait";

const GET = "etcdctl -- get a --print-value-only";

describe("the backup store", () => {
    const bucket = new Bucket();
    let stack: EtcdStack;

    const status = async () => JSON.parse(await cliOk(stack, "status -o json"));
    const workloads = [
        "deployment/NAME-archiver",
        "cronjob/NAME-backup",
        "job/NAME-backup-list",
        "job/NAME-replay-template",
    ];
    async function destinations(): Promise<string[]> {
        const names = workloads.map((each) => each.replace("NAME", stack.name));
        const field = 'jsonpath={..containers[*].env[?(@.name=="DESTINATION")].value}';
        return (await stack.kubectl("get", ...names, "-o", field)).split(" ");
    }

    before(async () => {
        await bucket.start();
        stack = await EtcdStack.create(
            { replicas: 1, backup: { ...bucket.backup, recoveryWindow: "1d" } },
            "etcd-deployer",
        );
        stack.previews = true;
        await bucket.giveKeysTo(stack.namespace);
        await stack.upped();
    });

    after(() => Promise.all([stack?.remove(), bucket.remove()]));

    it("stays in use after an update with a mistyped bucket", async () => {
        await stack.configureAt("backup.s3.bucket", "bakcups");
        assert.match((await stack.up()).text, /backup settings do not work: cannot write to store:bakcups/);
        assert.deepEqual(await destinations(), Array(4).fill("store:backups/etcd"));
        const { revision } = JSON.parse(await cliOk(stack, "etcdctl -- put a kept -w json")).header;
        await waitFor("the upload", async () => (await status()).archive.current?.revision >= revision, { limit: 120 });
        assert.match(await cliOk(stack, "backup list"), /archiving began/);
        await stack.configureAt("backup.s3.bucket", "backups");
        await stack.upped();
        assert.deepEqual(changed(await stack.preview()), {});
    });

    it("is replaced by one that works, also without a quorum, where it then restores", async () => {
        await stack.configureAt("backup.s3.prefix", "other");
        await stack.upped();
        assert.deepEqual(await destinations(), Array(4).fill("store:backups/other"));
        assert.deepEqual(changed(await stack.preview()), {});
        await loseAllVolumes(stack);
        await stack.configureAt("backup.s3.prefix", "etcd");
        await stack.up();
        const starting = () => stack.kubectl("get", "pods", "--field-selector=status.phase=Pending", "-o", "name");
        await waitFor("the new archiver", async () => (await starting()) === "", { limit: 120 });
        await cliOk(stack, "restore --to latest --yes");
        assert.equal(await cliOk(stack, GET), "kept\n");
    });

    it("gets the run that a suspended CronJob has missed, by the step that doctor prints", async () => {
        await stack.unsetAt("backup.recoveryWindow");
        const due = new Date(Date.now() + 180_000);
        await stack.configureAt("backup.schedule", `${due.getUTCMinutes()} ${due.getUTCHours()} * * *`);
        await stack.upped();
        await stack.kubectl("patch", "cronjob", `${stack.name}-backup`, "-p", '{"spec":{"suspend":true}}');
        assert.match((await diagnosed(stack, "backup-overdue")).problem, /is suspended/);
        assert.match(await cliOk(stack, "status"), /Backups are overdue[^]*because the CronJob is suspended/);
        const { proven } = (await status()).backups;
        await repaired(stack, "backup-overdue");
        await waitFor("the backup", async () => (await status()).backups.proven !== proven, {
            limit: 180,
            interval: 5000,
        });
    });

    it("still gives the old data back when it is read-only, as the refused rollback says", async () => {
        await cliOk(stack, "etcdctl -- put a mistake");
        await bucket.refuseWrites();
        const { stderr } = await cli(stack, "restore backup:latest --yes");
        const [, source] = /restore (\S+) into a new stack, with recoverStore/.exec(stderr) ?? assert.fail(stderr);
        await cliOk(stack, "etcdctl -- put a writable");
        await EtcdStack.with({ replicas: 1, recoverStore: { s3: bucket.backup.s3 } }, async (copy) => {
            await bucket.giveKeysTo(copy.namespace);
            await restoreIntoNewStack(copy, source);
            assert.equal(await cliOk(copy, GET), "kept\n");
        });
    });
});
