// A restore with a mistyped key of the root password's Secret, and kept volumes that have missed a restore.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { exits, cliOk, diagnosed } from "../../support/e2e/cli";
import { EtcdStack } from "../../support/e2e/stack";
import { printedKeepStep, typed } from "../../support/runbook";

const KEY = "etcd-root-password";
const newFile = () => path.join(fs.mkdtempSync(path.join(process.env.TEST_WORK!, "snapshot-")), "snapshot.db");
const read = (stack: EtcdStack, key: string) => cliOk(stack, `etcdctl -- get ${key} --print-value-only`);

describe("the restore of a snapshot file, without rootPasswordSecretKey", () => {
    let file: string;

    before(() =>
        EtcdStack.with({ replicas: 1 }, async (stack) => {
            file = newFile();
            await stack.upped();
            await cliOk(stack, "etcdctl -- put saved yes");
            await cliOk(stack, `snapshot save ${file}`);
        }),
    );

    const SETTINGS = { replicas: 1, rootPasswordSecret: "chart", recoverSnapshot: "snapshot.db" };

    it("fails and names the key, and pulumi up finishes it after the correction", () =>
        EtcdStack.with(SETTINGS, async (stack) => {
            await stack.kubectl("create", "secret", "generic", "chart", `--from-literal=${KEY}=password-of-the-chart`);
            assert.match((await stack.up()).text, /snapshot\.db does not exist .* snapshot upload/);
            await cliOk(stack, `snapshot upload ${file}`);
            assert.match((await stack.up()).text, /no password in the key 'password'. Its keys are: etcd-root/);
            await stack.configure({ rootPasswordSecretKey: KEY });
            await stack.upped();
            assert.equal(await read(stack, "saved"), "yes\n");
        }));
});

describe("a root password that nobody knows", () => {
    it("is reset by the doctor's command", () =>
        EtcdStack.with({ replicas: 1 }, async (stack) => {
            await stack.upped();
            await cliOk(stack, "etcdctl -- user passwd root --interactive=false", "forgotten\n");
            const { advice } = await diagnosed(stack, "wrong-root-password");
            await exits(0, stack, /If no password works, .*?: (.*)/.exec(advice!)![1]!);
            await diagnosed(stack, undefined);
        }));
});

describe("kept volumes of which a majority has missed a restore", () => {
    it("stop and ask, and the first choice keeps the restored data", () =>
        EtcdStack.with({ replicas: 3 }, async (stack) => {
            const file = newFile();
            await stack.upped();
            await cliOk(stack, `snapshot save ${file}`);
            await stack.kubectl("scale", "statefulset", stack.name, "--replicas=0");
            await stack.kubectl("wait", "--for=delete", "pods", "-l", "app=etcd", "--timeout=3m");
            await stack.kubectl("scale", "statefulset", stack.name, "--replicas=1");
            await diagnosed(stack, "scaled-down-too-far");
            await cliOk(stack, `restore ${file} --yes`);
            await cliOk(stack, "etcdctl -- put after-restore yes");
            assert.ok((await stack.destroy()).ok);

            await assert.rejects(
                typed(stack, printedKeepStep((await stack.preview()).text)),
                /error: the Job .* choose which data to keep/,
            );
            const { next } = await diagnosed(stack, "other-cluster");
            assert.match(next, /confirmKeptVolumes 0-\w+ &&/);
            await typed(stack, next);
            assert.equal(await read(stack, "after-restore"), "yes\n");
            await diagnosed(stack, undefined);
        }));
});
