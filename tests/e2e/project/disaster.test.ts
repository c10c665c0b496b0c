// The worst day, as the runbook describes it: a project of `etcd-cluster init` loses its namespace and its state. Only the bucket is left.
import assert from "node:assert/strict";

import { Bucket } from "../../support/bucket";
import { secretOf } from "../../support/e2e/application-secret";
import { cliOk, exits, shell } from "../../support/e2e/cli";
import { EtcdView } from "../../support/e2e/etcd";
import { kubectl } from "../../support/e2e/kubectl";
import { createOwnStack } from "../../support/e2e/own-project";
import type { EtcdStack } from "../../support/e2e/stack";
import { runbook } from "../../support/runbook";
import { login, put, readPrefix, Writer } from "../../support/shell/client";
import { sleep, waitFor } from "../../support/shell/wait";

const CLIENTS = { orders: { access: [{ prefix: "/orders/" }] }, billing: { access: [{ prefix: "/billing/" }] } };
/** What continuous backups promise. */
const RPO_MS = 10_000;

async function createStack(bucket: Bucket): Promise<EtcdStack> {
    const stack = await createOwnStack();
    await bucket.giveKeysTo(stack.namespace);
    await stack.configureAll({
        "kubernetes:context": await kubectl("config", "current-context"),
        namespace: stack.namespace,
        clients: CLIENTS,
        backup: { ...bucket.backup, recoveryWindow: "1d" },
    });
    return stack;
}

/** Returns the writes that were acknowledged ten seconds before the loss, and a login of that time. */
async function writeAndLose(stack: EtcdStack) {
    await exits(0, stack, "pulumi up");
    const { endpoint } = await EtcdView.of(stack);
    const old = await secretOf(stack, "orders");
    const writer = new Writer(() => [endpoint], old.password, "/orders/", old.username, 50);
    try {
        const hasBase = async () => JSON.parse(await cliOk(stack, "status -o json")).archive?.hasBase;
        await waitFor("the first base", hasBase, { limit: 600, interval: 3000 });
        await cliOk(stack, "backup now");
        const inBackups = writer.acknowledged.size;
        await waitFor("writes that only the archive has", async () => writer.acknowledged.size > inBackups + 100);
        const promised = new Map(writer.acknowledged);
        await sleep(RPO_MS);
        await stack.kubectl("delete", "pods", "--all", "--force", "--grace-period=0");
        return { promised, old };
    } finally {
        await stack.remove();
        await writer.stop();
    }
}

describe("a project that has lost its namespace and its state", () => {
    it("gets every write older than ten seconds back in a new stack, where each client logs in", async function () {
        this.timeout(2_400_000);
        await Bucket.with(async (bucket) => {
            const { promised, old } = await writeAndLose(await createStack(bucket));
            const stack = await createStack(bucket);
            try {
                const [steps] = runbook("Restore into a new stack", "docs/disaster-recovery.md");
                const { status, stdout, stderr } = await shell(stack, `set -e\n${steps!}`, `${stack.name}\n`);
                const text = stdout + stderr;
                assert.equal(status, 0, text);
                assert.match(
                    text,
                    /etcd-cluster restore[^]*confirmEmptyCluster/,
                    "the first update names both ways on",
                );
                assert.match(text, new RegExp(`Left out: .*${old.username}`));

                const view = await EtcdView.of(stack);
                await view.complete(3);
                for (const client of Object.keys(CLIENTS)) {
                    const { username, password } = await secretOf(stack, client);
                    const token = await login(view.endpoint, password, undefined, username);
                    await put(view.endpoint, `/${client}/after`, "yes", token);
                    await assert.rejects(put(view.endpoint, "/other", "no", token), /permission denied/);
                }
                const found = await readPrefix(view.endpoint, "/orders/", await login(view.endpoint, view.password));
                assert.deepEqual(
                    [...promised].filter(([key, value]) => found.get(key) !== value),
                    [],
                );
                await assert.rejects(
                    login(view.endpoint, old.password, undefined, old.username),
                    /authentication failed/,
                );
            } catch (error) {
                throw new Error(`${(error as Error).stack}\n${await stack.report()}`);
            } finally {
                await stack.remove();
            }
        });
    });
});
