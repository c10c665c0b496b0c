// `restore --prefix` without an archiver, so that a temporary Job reads the store.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { createBackupClaim, ON_VOLUME } from "../../support/e2e/backups";
import { cliOk, exits } from "../../support/e2e/cli";
import { EtcdView } from "../../support/e2e/etcd";
import { EtcdStack } from "../../support/e2e/stack";
import { base64, call, login, readPrefix } from "../../support/shell/client";

const KEYS = 5000;

describe("a deleted prefix", () => {
    it("comes back from a backup", () =>
        EtcdStack.with({ replicas: 1 }, async (stack) => {
            await createBackupClaim(stack);
            await stack.configureAll({ backup: ON_VOLUME });
            await stack.upped();
            const { endpoint, password } = await EtcdView.of(stack);
            const token = await login(endpoint, password);
            for (let from = 0; from < KEYS; from += 100) {
                const keys = [...Array(100).keys()].map((index) => base64(`/app/${from + index}`));
                await call(
                    endpoint,
                    "kv/txn",
                    { success: keys.map((key) => ({ request_put: { key, value: key } })) },
                    token,
                );
            }
            const keys = async () => readPrefix(endpoint, "/app/", await login(endpoint, password));
            const expected = await keys();
            await cliOk(stack, "backup now");
            const directory = fs.mkdtempSync(path.join(process.env.TEST_WORK!, "undo-"));
            const restore = `cd ${directory} && etcd-cluster -n ${stack.namespace} restore --prefix /app/`;

            await cliOk(stack, "etcdctl -- del --prefix /app/");
            await exits(0, stack, `${restore} backup:latest`);
            assert.deepEqual(await keys(), expected);
        }));
});
