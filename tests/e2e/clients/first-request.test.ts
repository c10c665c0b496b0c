// Runs the programs in examples/clients/ against a cluster. Each writes a key as its application's user and reads it back.
import assert from "node:assert/strict";
import * as path from "path";

import { COMMANDS } from "../../../tools/toolchain/client-programs";
import { must } from "../../../tools/support/run";
import { mountSecret } from "../../support/e2e/application-secret";
import { EtcdStack } from "../../support/e2e/stack";

describe("the example clients", () => {
    it("log in over TLS with the username and password from their Secret", async function () {
        this.timeout(900_000);
        const cwd = process.env.TEST_CLIENTS!;
        const clients = { orders: { access: [{ prefix: "/orders/" }] } };
        await EtcdStack.with({ replicas: 3, clients }, async (stack) => {
            await stack.upped();
            await mountSecret(stack, "orders", path.join(cwd, "etcd"));
            const failures: string[] = [];
            for (const [language, command] of Object.entries(COMMANDS)) {
                const printed = await must(command, { cwd, timeout: 60_000 }).catch((error: Error) => error.message);
                const last = printed.trim().split("\n").pop();
                if (last !== "paid") {
                    failures.push(`${language}: ${last}`);
                }
            }
            assert.deepEqual(failures, []);
        });
    });
});
