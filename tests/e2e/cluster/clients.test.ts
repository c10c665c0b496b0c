// An application's user is declared in the stack, created by the rollout, published in a Secret, and removed with its
// declaration.
import assert from "node:assert/strict";

import { secretOf } from "../../support/e2e/application-secret";
import { EtcdView } from "../../support/e2e/etcd";
import { changed, EtcdStack } from "../../support/e2e/stack";
import { login, put } from "../../support/shell/client";
import { waitFor } from "../../support/shell/wait";
import { OpenWatch } from "../../support/shell/watch";
import { onSharedStack } from "../../support/e2e/shared-stack";

describe("applications", () => {
    it("log in with their Secret, get the declared access and lose it on removal, in the same pods", async () => {
        await onSharedStack(async (stack) => {
            const uids = () =>
                stack.kubectl("get", "pods", "-l", "app=etcd", "-o", "jsonpath={.items[*].metadata.uid}");
            const before = await uids();
            await stack.configureAt("clients.orders.access[0].prefix", "/orders/");
            await stack.upped();
            const { endpoint, endpoints, username, password } = await secretOf(stack, "orders");
            const enter = () => login(endpoint, password, undefined, username);
            const token = await enter();
            await put(endpoint, "/orders/1", "a", token);
            for (const url of endpoints.split(",")) {
                await assert.rejects(put(url, "/other", "a", token), /permission denied/);
            }
            assert.deepEqual(changed(await stack.upped()), {});

            // An interrupted change is reverted while the previous client list still exists.
            const lists = async () =>
                (await stack.kubectl("get", "secrets", "-o", "name")).match(/-clients-/g)?.length ?? 0;
            await stack.configureAt("clients.orders.access[0].prefix", "/sales/");
            await stack.upStoppedAt(() => waitFor("the second client list", async () => (await lists()) === 2));
            await stack.configureAt("clients.orders.access[0].prefix", "/orders/");
            await stack.upped();
            assert.equal(await lists(), 1);
            await put(endpoint, "/orders/2", "a", await enter());

            await stack.unset("clients");
            await stack.upped();
            await assert.rejects(enter(), /authentication failed/);
            await assert.rejects(secretOf(stack, "orders"), /NotFound/);
            assert.equal(await uids(), before);
        });
    });
});

describe("an open watch", function () {
    this.bail(true);
    const RESTARTS = /Ends the open watches of revoked access: (.*?)\. Restarts /;
    let stack: EtcdStack;
    let view: EtcdView;

    async function watchAsOrders(): Promise<OpenWatch> {
        const { username, password } = await secretOf(stack, "orders");
        const token = await waitFor("a login", () => login(view.endpoint, password, undefined, username));
        return OpenWatch.on(view.endpoint, "/orders/1", token);
    }

    /** Previews and runs the update. Returns the preview's reason for restarts, if it has one. */
    async function update(...args: string[]): Promise<string | undefined> {
        const { ok, text } = await stack.preview(...args);
        assert.ok(ok, text);
        await stack.upped(...args);
        return RESTARTS.exec(text)?.[1];
    }

    before(async () => {
        stack = await EtcdStack.create({ replicas: 1, clients: { orders: { access: [{ prefix: "/orders/" }] } } });
        assert.equal(await update(), undefined);
        view = await EtcdView.of(stack);
    });

    afterEach(async function () {
        if (this.currentTest?.state === "failed") {
            console.log(await stack.report());
        }
    });

    after(() => stack?.remove());

    it("stays when access is widened or a client is added, and ends when access is narrowed", async () => {
        const watch = await watchAsOrders();
        await stack.configureAt("clients.orders.access[0].prefix", "/");
        await stack.configureAt("clients.added.access[0].prefix", "/added/");
        assert.equal(await update(), undefined);
        assert.ok(watch.isOpen);

        await stack.configureAt("clients.orders.access[0].prefix", "/orders/");
        const reason = await update();
        assert.deepEqual([watch.isOpen, reason], [false, "the client orders loses permissions"]);
    });

    it("ends when its generated password is replaced, and the new login works", async () => {
        const old = await secretOf(stack, "orders");
        const watch = await watchAsOrders();
        const reason = await update("--replace", "**:RandomPassword::etcd-client-orders-1");
        assert.deepEqual([watch.isOpen, reason], [false, `the user ${old.username} is deleted`]);
        await watchAsOrders();
        await assert.rejects(login(view.endpoint, old.password, undefined, old.username), /authentication failed/);
    });

    it("of root ends with its password, and unsetting the previous password restarts nothing", async () => {
        const watchAsRoot = async (password: string) =>
            OpenWatch.on(view.endpoint, "key", await waitFor("a login", () => login(view.endpoint, password)));
        const old = await watchAsRoot(view.password);
        await stack.configureSecret("previousRootPassword", view.password);
        await stack.configureSecret("rootPassword", "second-password");
        const reason = await update();
        assert.deepEqual([old.isOpen, reason], [false, "the root password changes"]);

        const current = await watchAsRoot("second-password");
        await stack.unset("previousRootPassword");
        assert.equal(await update(), undefined);
        assert.ok(current.isOpen);
        assert.deepEqual(changed(await stack.upped()), {});
    });
});
