// Moves a running cluster from JWTs to simple tokens, with the commands in docs/clients.md.
import assert from "node:assert/strict";

import { EtcdView } from "../../support/e2e/etcd";
import { EtcdStack } from "../../support/e2e/stack";
import { runbook, typed } from "../../support/runbook";
import { call, login, put } from "../../support/shell/client";
import { sleep } from "../../support/shell/wait";

/** Logs in at every member, once a second, until `work` ends. */
async function whileLoggingIn(view: EtcdView, work: Promise<unknown>): Promise<void> {
    const ended = work.then(() => true);
    do {
        await Promise.allSettled(view.endpoints.map((url) => login(url, view.password, 2000)));
    } while (!(await Promise.race([ended, sleep(1000)])));
}

/** The tokens without a random part that the member accepts. Each ends in the Raft index of its login. */
async function guessTokens(url: string, token: string): Promise<string[]> {
    const { raftAppliedIndex } = await call(url, "maintenance/status", {}, token);
    const guesses = Array.from({ length: Number(raftAppliedIndex) }, (_, index) => `.${index + 1}`);
    const accepted: string[] = [];
    while (guesses.length > 0) {
        const attempts = guesses.splice(0, 100).map((guess) =>
            call(url, "auth/user/list", {}, guess).then(
                () => accepted.push(guess),
                (error: Error) => assert.match(error.message, /invalid auth token/),
            ),
        );
        await Promise.all(attempts);
    }
    return accepted;
}

describe("a change of the token type", () => {
    it("loses no write, and afterwards every member accepts a simple token, but no JWT and no guess", () =>
        EtcdStack.with({ authTokenType: "jwt" }, async (stack) => {
            await stack.upped();
            const view = await EtcdView.of(stack);
            const jwt = await login(view.endpoint, view.password);
            assert.equal(jwt.split(".").length, 3);
            const writer = view.writer();
            const change = typed(stack, ...runbook("Change the token type", "docs/clients.md"));
            await whileLoggingIn(view, change).finally(() => writer.stop());
            assert.deepEqual(await writer.lost(view.endpoint), []);
            await view.complete(3);
            const simple = await login(view.endpoint, view.password);
            assert.match(simple, /^[A-Za-z]{16}\.\d+$/);
            for (const url of view.endpoints) {
                await put(url, "key", "value", simple);
                await assert.rejects(put(url, "key", "value", jwt), /invalid auth token/);
                assert.deepEqual(await guessTokens(url, simple), []);
            }
        }));
});
