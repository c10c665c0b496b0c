// An application's user is declared in the stack, created by the rollout, published in a Secret, and removed with its
// declaration.
import assert from "node:assert/strict";

import { secretOf } from "../../support/e2e/application-secret";
import { changed } from "../../support/e2e/stack";
import { login, put } from "../../support/shell/client";
import { waitFor } from "../../support/shell/wait";
import { onSharedStack } from "../../support/e2e/shared-stack";

describe("applications", () => {
    it("log in with their Secret, get the declared access and lose it on removal, with no member restart", async () => {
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
