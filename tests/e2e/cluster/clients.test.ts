// An application's user: declared in the stack, made by the rollout, found in a Secret, and gone with its declaration.
import assert from "assert";

import { secretOf } from "../../support/e2e/application-secret";
import { changed } from "../../support/e2e/stack";
import { login, put } from "../../support/shell/client";
import { waitFor } from "../../support/shell/wait";
import { onSharedStack } from "../../support/e2e/shared-stack";

describe("applications", () => {
    it("log in with what is in their Secret, do what is declared, and lose it; no member restarts", async () => {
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

            // A change that was not carried through is taken back: the list of before is still there.
            const lists = async () =>
                (await stack.kubectl("get", "secrets", "-o", "name")).match(/-clients-/g)?.length ?? 0;
            await stack.configureAt("clients.orders.access[0].prefix", "/sales/");
            await stack.upStoppedAt(() => waitFor("the other list", async () => (await lists()) === 2));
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
