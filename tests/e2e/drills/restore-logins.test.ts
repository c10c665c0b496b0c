// Who can log in after a rollback, and after a drill that only reads production's bucket.
import assert from "node:assert/strict";

import { Bucket } from "../../support/bucket";
import { secretOf } from "../../support/e2e/application-secret";
import { createBackupClaim, ON_VOLUME } from "../../support/e2e/backups";
import { cliOk, exits } from "../../support/e2e/cli";
import { EtcdView } from "../../support/e2e/etcd";
import { EtcdStack } from "../../support/e2e/stack";
import { login } from "../../support/shell/client";

const ONE_CLIENT = { replicas: 1, clients: { orders: { access: [{ prefix: "/orders/" }] } } };

const command = (stack: EtcdStack, words: string, code = 0) =>
    exits(code, stack, `etcd-cluster -n ${stack.namespace} ${words}`);
const get = async (stack: EtcdStack, key: string) =>
    (await cliOk(stack, `etcdctl -- get ${key} --print-value-only`)).trim();

/** Whether each login works. */
async function accepted(stack: EtcdStack, ...logins: { username: string; password: string }[]): Promise<boolean[]> {
    const { endpoint } = await EtcdView.of(stack);
    const results = await Promise.allSettled(
        logins.map((each) => login(endpoint, each.password, undefined, each.username)),
    );
    return results.map(({ status }) => status === "fulfilled");
}

describe("the logins after a restore", function () {
    this.bail(true);
    const bucket = new Bucket();
    const OPERATOR = { username: "operator", password: "second" };
    let production: EtcdStack;
    let staging: EtcdStack | undefined;

    before(async () => {
        await bucket.start();
        production = await EtcdStack.create({ ...ONE_CLIENT, backup: { ...bucket.backup } });
        await bucket.giveKeysTo(production.namespace);
        await production.upped();
    });
    after(() => Promise.all([production.remove(), staging?.remove(), bucket.remove()]));

    it("are the current ones after a rollback to before a rotation", async () => {
        const leaked = await secretOf(production, "orders");
        await cliOk(production, "etcdctl -- user add operator:first");
        await cliOk(production, "etcdctl -- put state before");
        await cliOk(production, "backup now");
        // What `etcd-cluster rotate login` ends with.
        await production.configureAt("clients.orders.generations[0]", "2");
        await production.upped();
        await cliOk(production, "etcdctl -- user delete operator");
        await cliOk(production, "etcdctl -- user add operator:second");
        await cliOk(production, "etcdctl -- put state after");

        const plan = await command(production, "restore backup:latest");
        assert.match(plan, /Origin: +this cluster[^]*Other users: +operator, as they are now/);
        assert.equal(await get(production, "state"), "before");
        const logins = [leaked, await secretOf(production, "orders"), { ...OPERATOR, password: "first" }, OPERATOR];
        assert.deepEqual(await accepted(production, ...logins), [false, true, false, true]);
        assert.match(await command(production, "doctor"), /healthy/i);
    });

    it("are staging's own after a refresh from a bucket that it can only read, and the undo works", async () => {
        await cliOk(production, "backup now");
        await bucket.refuseWrites();
        staging = await EtcdStack.create({ ...ONE_CLIENT, backup: ON_VOLUME, recoverStore: { s3: bucket.backup.s3 } });
        await Promise.all([bucket.giveKeysTo(staging.namespace), createBackupClaim(staging)]);
        await staging.upped();
        await cliOk(staging, "etcdctl -- put state staging");

        const text = await command(staging, "restore backup:latest");
        assert.match(text, new RegExp(`Origin: +cluster .* namespace ${production.namespace}[^]*Left out: +operator`));
        assert.equal(await get(staging, "state"), "before");
        const logins = [await secretOf(production, "orders"), OPERATOR, await secretOf(staging, "orders")];
        assert.deepEqual(await accepted(staging, ...logins), [false, false, true]);

        await exits(0, staging, /To undo this: (.*)/.exec(text)![1]!);
        assert.equal(await get(staging, "state"), "staging");
    });
});
