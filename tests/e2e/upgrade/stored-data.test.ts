// What format 8 has stored opens after the upgrade. With the default toolbox image, its rollbacks cannot save their safety copy.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { Bucket } from "../../support/bucket";
import { cli, cliOk, diagnosed, exits } from "../../support/e2e/cli";
import { FORMATS, programOf } from "../../support/e2e/earlier-programs";
import { EtcdStack } from "../../support/e2e/stack";
import { typed } from "../../support/runbook";
import { waitFor } from "../../support/shell/wait";

const GET = "etcdctl -- get k --print-value-only";

/** Runs a command line of format 8, which must exit with that code. */
type OldCommand = (words: string, code?: number) => Promise<string>;

/** `work` gets a stack of format 8 whose key has the value "good" in the named backup, and "bad" since. */
const withFormat8 = (backup: object, work: (stack: EtcdStack, old: OldCommand, name: string) => Promise<void>) =>
    Bucket.with((bucket) =>
        EtcdStack.with({ replicas: 1 }, async (stack) => {
            const program = await programOf(FORMATS[8]);
            const old: OldCommand = (words, code = 0) =>
                exits(code, stack, `cd ${program} && cli/bin/etcd-cluster -n ${stack.namespace} ${words}`);
            stack.programIs(program);
            await bucket.giveKeysTo(stack.namespace);
            await stack.configureAll({ backup: { ...bucket.backup, ...backup } });
            await stack.upped();
            await old("etcdctl -- put k good");
            const [, name] = /"backup": *"(\S+)"/.exec(await old("backup now -o json"))!;
            await old("etcdctl -- put k bad");
            await work(stack, old, name!);
        }),
    );

function upgrade(stack: EtcdStack): void {
    stack.programIs(undefined);
    stack.previews = true;
}

describe("a stack of format 8 that is stuck with an unsaved safety copy", () => {
    it("backs it up when the restore is repeated, and its backup and its archive still restore", () =>
        withFormat8({ recoveryWindow: "1d" }, async (stack, old, name) => {
            const [, revision] = /"revision":(\d+)/.exec(await old("etcdctl -- put k archived -w json"))!;
            const findPoint = async () =>
                new RegExp(`\\d{8}T\\d{6}Z-${revision}-[0-9a-f-]{36}`).exec(await old("backup list --windows"))?.[0];
            const point = await waitFor("the archived write", findPoint, { limit: 300, interval: 5000 });
            await old("etcdctl -- put k last");
            const rollback = `restore backup:${name} --yes`;
            assert.match(await old(rollback, 1), /previous data is still only on the volume.*dd: number 0/);

            upgrade(stack);
            await stack.upped();
            await diagnosed(stack, "safety-copy-unsaved");
            const { undo } = JSON.parse(await cliOk(stack, `${rollback} -o json`));
            assert.equal(await cliOk(stack, GET), "good\n");
            await exits(0, stack, undo);
            assert.equal(await cliOk(stack, GET), "last\n");

            const directory = fs.mkdtempSync(path.join(process.env.TEST_WORK!, "undo-"));
            const restoreKey = `cd ${directory} && etcd-cluster -n ${stack.namespace} restore --prefix k`;
            await exits(0, stack, `${restoreKey} archive:${point}`);
            assert.equal(await cliOk(stack, GET), "archived\n");

            const hasWindow = async () => (await cliOk(stack, "status")).includes(" verified ");
            await waitFor("the archive of the new cluster ID", hasWindow, { limit: 300, interval: 5000 });
            const { status, stderr } = await cli(stack, "restore backup:latest --yes");
            assert.match(stderr, /latest could mean its newest backup, backup:.* or the end of its archive, archive:/);
            assert.equal(status, 3);
        }));

    it("gets out as the update prints if the config keys have requested the rollback", () =>
        withFormat8({}, async (stack, _old, name) => {
            await stack.configure({ recoverSnapshot: `backup:${name}` });
            const [, confirmRollback] = /'pulumi config set confirmRollback (\S+)'/.exec((await stack.up()).text)!;
            await stack.configure({ confirmRollback: confirmRollback! });
            assert.match((await stack.up()).text, /no safety backup: .*dd: number 0/);

            upgrade(stack);
            const { text } = await stack.up();
            const [, removal] = /If that fails too, first run '(.*?)'/.exec(text) ?? assert.fail(text);
            await typed(stack, `${removal!.replace(" && ", "\n")}\n`);
            assert.equal(await cliOk(stack, GET), "good\n");

            const { next } = await diagnosed(stack, "safety-copy-unsaved");
            const inDirectory = `cd ${fs.mkdtempSync(path.join(process.env.TEST_WORK!, "safety-"))} &&`;
            const [, file] = /saved (\S+):/.exec(await exits(0, stack, `${inDirectory} ${next}`))!;
            await exits(0, stack, `${inDirectory} etcd-cluster -n ${stack.namespace} restore ${file}`);
            assert.equal(await cliOk(stack, GET), "bad\n");
            await diagnosed(stack, undefined);
        }));
});
