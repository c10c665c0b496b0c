// Moves a running cluster from JWTs to simple tokens, with the commands in docs/clients.md.
import assert from "node:assert/strict";

import { EtcdView } from "../../support/e2e/etcd";
import { EtcdStack } from "../../support/e2e/stack";
import { runbook, typed } from "../../support/runbook";
import { login, put } from "../../support/shell/client";

describe("a change of the token type", () => {
    it("loses no write, and afterwards every member accepts a simple token and no JWT", () =>
        EtcdStack.with({ authTokenType: "jwt" }, async (stack) => {
            await stack.upped();
            const view = await EtcdView.of(stack);
            const jwt = await login(view.endpoint, view.password);
            assert.equal(jwt.split(".").length, 3);
            const writer = view.writer();
            await typed(stack, ...runbook("Change the token type", "docs/clients.md")).finally(() => writer.stop());
            assert.deepEqual(await writer.lost(view.endpoint), []);
            await view.complete(3);
            const simple = await login(view.endpoint, view.password);
            assert.match(simple, /^[A-Za-z]{16}\.\d+$/);
            for (const url of view.endpoints) {
                await put(url, "key", "value", simple);
                await assert.rejects(put(url, "key", "value", jwt), /invalid auth token/);
            }
        }));
});
