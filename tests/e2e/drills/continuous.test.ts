// Continuous backups to an encrypted S3 bucket, from the setting to the loss of everything.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { Bucket } from "../../support/bucket";
import { loseAllVolumes } from "../../support/e2e/backups";
import { cliOk, diagnosed, shell } from "../../support/e2e/cli";
import { hashOfData, seed } from "../../support/e2e/data";
import { EtcdView } from "../../support/e2e/etcd";
import { killContainer } from "../../support/e2e/faults";
import { EtcdStack } from "../../support/e2e/stack";
import { PacedWrites } from "../../support/archive/load";
import { runbook, typed } from "../../support/runbook";
import { base64, call, login, put, readPrefix } from "../../support/shell/client";
import { sleep, waitFor } from "../../support/shell/wait";

/** With the other writes, this stays below the share of the default quota at which `doctor` warns. */
const MEGABYTES = 120;
const ORDERS = 3000;
const ARCHIVER = ["--selector", "etcd-cluster/archiver"];

describe("continuous backups", function () {
    this.bail(true);
    const bucket = new Bucket();
    let stack: EtcdStack;
    let view: EtcdView;
    let hash: string;
    let beforeTheLoss: string;

    const withStore = async (each: EtcdStack) => {
        await bucket.giveKeysTo(each.namespace);
        await each.kubectl("create", "secret", "generic", "key", `--from-literal=key=${"k".repeat(32)}`);
        await each.configureAll({ backup: { ...bucket.backup, encryptionKeySecret: "key" } });
    };
    const token = () => login(view.endpoint, view.password);
    const orders = async () => readPrefix(view.endpoint, "/orders/", await token());

    /** Waits until a write that is made now has been verified. */
    async function verified() {
        const { header } = await call(view.endpoint, "kv/put", { key: base64("now") }, await token());
        let text = "";
        const read = async () => {
            const { archive } = JSON.parse((text = await cliOk(stack, "status -o json")));
            return archive.verified?.revision >= Number((header as { revision: string }).revision) && archive;
        };
        return waitFor("the verification", read, { limit: 600, interval: 5000, report: () => text });
    }

    before(async () => {
        [stack] = await Promise.all([EtcdStack.create(), bucket.start()]);
        await withStore(stack);
        await stack.upped();
        view = await EtcdView.of(stack);
        hash = await seed(view, MEGABYTES);
    });

    afterEach(async function () {
        if (this.currentTest?.state === "failed") {
            console.log(
                await stack.report(),
                await stack.kubectl("logs", ...ARCHIVER, "--all-containers", "--tail=60"),
            );
        }
    });

    after(() => Promise.all([stack?.remove(), bucket.remove()]));

    it("are turned on by one setting, which restarts no member", async () => {
        const pods = await view.pods();
        await stack.configureAt("backup.verifyInterval", "1m");
        await typed(stack, runbook("Enable continuous backups", "docs/continuous-backups.md")[0]!);
        await verified();
        assert.deepEqual(await view.pods(), pods);
        assert.match(await cliOk(stack, "status"), /^continuous backup: \d+ s behind, revision \d+ verified/m);
        assert.match(await cliOk(stack, "backup list"), /archive:\d{8}T\S+ +archiving began$/m);
    });

    it("bring a deleted prefix back into the serving cluster, also after a kill", async () => {
        const root = await token();
        for (let from = 0; from < ORDERS; from += 100) {
            const keys = [...Array(100).keys()].map((index) => base64(`/orders/${from + index}`));
            await call(
                view.endpoint,
                "kv/txn",
                { success: keys.map((key) => ({ request_put: { key, value: key } })) },
                root,
            );
        }
        const expected = await orders();
        await sleep(2000);
        const time = new Date().toISOString();
        await cliOk(stack, "etcdctl -- del --prefix /orders/");
        await verified();
        assert.match(await cliOk(stack, "history /orders/17"), /put +\/orders\/17\n.* delete\n$/);

        const directory = fs.mkdtempSync(path.join(process.env.TEST_WORK!, "undo-"));
        const command = `etcd-cluster -n ${stack.namespace} restore --prefix /orders/ --to ${time}`;
        const unconfirmed = await shell(stack, `cd ${directory} && ${command}`, "another-name\n");
        assert.match(unconfirmed.stderr, new RegExp(`add ${ORDERS} keys[^]*not atomic`));
        assert.deepEqual([unconfirmed.status, (await orders()).size, fs.readdirSync(directory)], [3, 0, []]);

        const killed = `setsid ${command} --yes & until ls *.jsonl; do kill -0 $! || exit; sleep 0.05; done; kill -9 -$!`;
        await shell(stack, `cd ${directory} || exit; ${killed}`);
        await put(view.endpoint, "/orders/999", "newer", await token());
        const resumed = await shell(stack, `cd ${directory} && ${command} --yes`);
        assert.match(resumed.stderr, /continues the interrupted restore/);
        assert.match(resumed.stdout, /left alone: \/orders\/999$/m);
        assert.deepEqual(await orders(), expected.set("/orders/999", "newer"));
        assert.match(fs.readdirSync(directory).join(), /^[a-z-]+-replaced-\w+\.jsonl$/);

        const undo = /^To undo this: (.*)/m.exec(resumed.stdout)![1];
        assert.equal((await shell(stack, `cd ${directory} && ${undo} --yes`)).status, 0);
        assert.deepEqual([...(await orders())], [["/orders/999", "newer"]]);
        const ago = `${Math.ceil((Date.now() - Date.parse(time)) / 1000)} seconds ago`;
        const plan = await shell(stack, `cd ${directory} && ${command.replace(time, `'${ago}'`)} --dry-run`);
        assert.match(plan.stderr, /back to revision \d+, as of \d{4}-/);
        assert.equal((await shell(stack, `cd ${directory} && ${command} --yes`)).status, 0);
    });

    it("have no gap after scaling and a rolling change with a new CA and root password", async () => {
        const writes = new PacedWrites(5, async (key) => put(view.endpoint, key, "", await token()));
        await stack.configureAll({ replicas: 4, tlsCaGenerations: [1, 2] });
        await stack.upped().finally(() => writes.stop());
        await stack.configure({ replicas: 3 });
        await stack.upped();
        await cliOk(stack, "rotate root-password --yes");
        view = await EtcdView.of(stack);
        assert.equal((await verified()).gap, undefined);
        await diagnosed(stack, undefined);
    });

    it("lose at most ten seconds when the members, their volumes and the archiver are destroyed under load", async () => {
        beforeTheLoss = JSON.parse(await cliOk(stack, "backup list --windows -o json"))[0].to.name;
        const root = await token();
        const containers = await stack.kubectl(
            "get",
            "pods",
            ...ARCHIVER,
            "-o",
            "jsonpath={.items[*].status.containerStatuses[*].containerID}",
        );
        const all = [
            ...containers.split(" ").map((id) => id.replace(/.*\//, "")),
            ...(await view.pods()).map((pod) => pod.containerId),
        ];
        const writes = new PacedWrites(500, (key) => put(view.endpoint, key, "x".repeat(256), root));
        const lostId = BigInt(await view.clusterId()).toString(16);
        await sleep(43_000);
        all.forEach(killContainer);
        await Promise.all([writes.stop(), loseAllVolumes(stack)]);
        await stack.kubectl(
            "wait",
            "--for=jsonpath={.status.containerStatuses[0].started}=true",
            "pod",
            ...ARCHIVER,
            "--timeout=120s",
        );
        assert.match((await diagnosed(stack, "all-volumes-lost")).next, /^etcd-cluster restore -/);
        await cliOk(stack, "restore --yes");
        await view.complete(3);
        assert.match(await cliOk(stack, `history /orders/17 --cluster-id ${lostId}`), / delete\n/);
        const loss = writes.lossIn(await readPrefix(view.endpoint, writes.prefix, await token()));
        console.log(
            `      at ${writes.rate.toFixed(0)} writes/s, ${loss.count} writes of the last ${loss.seconds.toFixed(1)} s were lost`,
        );
        assert.ok(loss.seconds <= 10);
        assert.equal(await hashOfData(view), hash);
        assert.equal((await orders()).size, ORDERS);
    });

    it("start a new history, to which the serving cluster can be rolled back", async () => {
        const { revision } = (await verified()).verified;
        await cliOk(stack, "etcdctl -- del --prefix /orders/");
        await cliOk(stack, `restore --to ${revision} --yes`);
        assert.equal((await orders()).size, ORDERS);
        await stack.remove();
    });

    it("restore the first history into a new stack that has only the bucket and the key", async () => {
        stack = await EtcdStack.create({ replicas: 1, recoverSnapshot: `archive:${beforeTheLoss}` });
        await withStore(stack);
        const { text } = await stack.up();
        const [, confirmRollback] = /pass over newer data.* confirmRollback (\S+)'/.exec(text) ?? assert.fail(text);
        await stack.configure({ confirmRollback: confirmRollback! });
        await stack.upped();
        view = await EtcdView.of(stack);
        assert.equal(await hashOfData(view), hash);
        assert.equal((await orders()).size, ORDERS);
    });
});
