// The worst case: stack, state, root password and volumes are gone. Only the bucket and the encryption key are left.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { Bucket } from "../../support/bucket";
import { backUp, restoreIntoNewStack } from "../../support/e2e/backups";
import { cliOk } from "../../support/e2e/cli";
import { hashOfData, seed } from "../../support/e2e/data";
import { EtcdView } from "../../support/e2e/etcd";
import { kubectl } from "../../support/e2e/kubectl";
import { EtcdStack } from "../../support/e2e/stack";
import { runbook, typedIn } from "../../support/runbook";
import { login } from "../../support/shell/client";

const MEGABYTES = 500;
const storageSize = "2Gi";
const KEY_SECRET = "etcd-backup-key";

describe("an encrypted backup", () => {
    it(`restores ${MEGABYTES} MB into a new stack with only the bucket and the key`, async function () {
        this.timeout(2_400_000);
        const directory = fs.mkdtempSync(path.join(process.env.TEST_WORK!, "key-"));
        await Bucket.with(async (bucket) => {
            const lost = { hash: "", password: "", namespace: "" };
            await EtcdStack.with({ replicas: 1, storageSize }, async (stack) => {
                await bucket.giveKeysTo(stack.namespace);
                await stack.configureAll({ backup: bucket.backup });
                await typedIn(directory, stack, runbook("Encryption", "docs/backups.md")[0]!);
                const view = await EtcdView.of(stack);
                const hash = await seed(view, MEGABYTES);
                Object.assign(lost, { hash, password: view.password, namespace: stack.namespace });
                await backUp(stack, "last");
            });
            await kubectl("wait", "--for=delete", `namespace/${lost.namespace}`, "--timeout=300s");

            await EtcdStack.with({ replicas: 3, storageSize }, async (stack) => {
                await bucket.giveKeysTo(stack.namespace);
                await stack.configureAll({ backup: { ...bucket.backup, encryptionKeySecret: KEY_SECRET } });
                const secret = ["create", "secret", "generic", KEY_SECRET, `--from-literal=key=${"n".repeat(32)}`];
                await stack.kubectl(...secret);
                await assert.rejects(restoreIntoNewStack(stack), ({ stdout }: { stdout: string }) =>
                    /encrypted with the key of fingerprint [0-9a-f]{16}, but Secret etcd-backup-key has key \(/.test(
                        stdout,
                    ),
                );
                const list = await cliOk(stack, "backup list");
                assert.match(list, new RegExp(`namespace ${lost.namespace},.* 3\\.6\\.\\d+ `, "s"));

                await stack.kubectl("delete", "secret", KEY_SECRET);
                await stack.kubectl(...secret, `--from-file=previous=${path.join(directory, "backup.key")}`);
                await restoreIntoNewStack(stack);
                const view = await EtcdView.of(stack);
                await view.complete(3);
                assert.equal(await hashOfData(view), lost.hash);
                await assert.rejects(login(view.endpoint, lost.password), /authentication failed/);
            });
        });
    });
});
