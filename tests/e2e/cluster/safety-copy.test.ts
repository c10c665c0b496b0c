// A rollback serves again before its safety backup is stored. Whatever happens in between, every acknowledged put can be restored.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { Bucket } from "../../support/bucket";
import { cliOk, diagnosed, exits } from "../../support/e2e/cli";
import { EtcdView } from "../../support/e2e/etcd";
import { killContainer } from "../../support/e2e/faults";
import { EtcdStack } from "../../support/e2e/stack";
import { Writer } from "../../support/shell/client";
import { waitFor } from "../../support/shell/wait";

describe("the safety copy of a rollback", function () {
    this.bail(true);
    const RESTORE = "etcd-cluster restore snapshot.db";
    const bucket = new Bucket();
    let stack: EtcdStack;
    let view: EtcdView;
    let directory: string;
    const run = (line: string, code = 0) =>
        exits(code, stack, `cd ${directory} && ${line.replace(/^etcd-cluster /, `$&-n ${stack.namespace} `)}`);
    const state = (key: string) =>
        stack.kubectl("get", "configmap", `${stack.name}-formation`, "-o", `jsonpath={.data.${key}}`);
    const undoIn = (text: string) => /To undo this: (etcd-cluster restore \S+)/.exec(text)?.[1] ?? assert.fail(text);

    /** Rolls back while a client writes, and runs `fault` once the members are told to stop. */
    async function rollBack(fault: () => Promise<unknown>, code: number): Promise<[string, Writer]> {
        const earlier = await state("rollback");
        const writer = new Writer(() => view.endpoints, view.password, `${Date.now()}/`, "root", 50);
        const atClaim = waitFor("the claim", async () => (await state("rollback")) !== earlier, { limit: 600 });
        const [text] = await Promise.all([
            run(RESTORE, code),
            atClaim.then(() => Promise.all([writer.stop(), fault()])),
        ]);
        assert.ok(writer.acknowledged.size > 10);
        assert.equal((await writer.lost(view.endpoint)).length, writer.acknowledged.size);
        return [text, writer];
    }

    async function assertRecovers(undo: string, writer: Writer): Promise<void> {
        await diagnosed(stack, undefined);
        await run(undo);
        assert.deepEqual(await writer.lost(view.endpoint), []);
    }

    before(async () => {
        directory = fs.mkdtempSync(path.join(process.env.TEST_WORK!, "safety-"));
        await bucket.start();
        stack = await EtcdStack.create({ replicas: 1, backup: { ...bucket.backup } });
        await bucket.giveKeysTo(stack.namespace);
        await stack.upped();
        view = await EtcdView.of(stack);
        await cliOk(stack, "etcdctl -- put state saved");
        await run("etcd-cluster snapshot save snapshot.db");
    });
    afterEach(() => bucket.acceptWrites());
    after(() => Promise.all([stack?.remove(), bucket.remove()]));

    it("is not begun if the store takes no write", async () => {
        await bucket.refuseWrites();
        assert.match(await run(RESTORE, 1), /the store cannot take a safety backup.* Nothing was changed/);
        assert.equal(await state("rollback"), "");
    });

    it("becomes a backup when the command is repeated after the store has failed", async () => {
        const [text, writer] = await rollBack(() => bucket.refuseWrites(), 1);
        assert.match(text, /the data is restored, but the previous data is still only on the volume/);
        const recovered = await state("recovered");
        await bucket.acceptWrites();
        const undo = undoIn(await run(RESTORE));
        assert.equal(await state("recovered"), recovered);
        assert.match(undo, /backup:/);
        await assertRecovers(undo, writer);
    });

    it("is moved to a file by the doctor's advice if the store keeps failing", async () => {
        const [, writer] = await rollBack(() => bucket.refuseWrites(), 1);
        const { next } = await diagnosed(stack, "safety-copy-unsaved");
        const [, file] = /saved (\S+):/.exec(await exits(0, stack, `cd ${directory} && ${next}`))!;
        await bucket.acceptWrites();
        await assertRecovers(`etcd-cluster restore ${file}`, writer);
    });

    it("becomes a backup although the Job is killed while it takes that", async () => {
        const pod = ["get", "pods", "-l", `job-name=${stack.name}-restore-now`, "-o"];
        const log = ["logs", `job/${stack.name}-restore-now`, "-c", "place"];
        const kill = async () => {
            const id = await stack.kubectl(...pod, 'jsonpath={..containerStatuses[?(@.name=="place")].containerID}');
            await waitFor("the backup", async () => /reading the previous data/.test(await stack.kubectl(...log)), {
                limit: 300,
            });
            killContainer(id.replace(/^.*\/\//, ""));
            assert.doesNotMatch(await state("safety-saved"), new RegExp((await state("rollback")).split(" ")[1]!));
        };
        const [text, writer] = await rollBack(kill, 0);
        await assertRecovers(undoIn(text), writer);
    });
});
