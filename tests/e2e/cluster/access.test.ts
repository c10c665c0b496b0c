// The doctor finds a client that is locked out, and its repairs work as printed.
import assert from "node:assert/strict";

import { cliOk, repaired } from "../../support/e2e/cli";
import { EtcdStack } from "../../support/e2e/stack";

describe("a client that is locked out", () => {
    let stack: EtcdStack;

    afterEach(async function () {
        if (this.currentTest?.state === "failed") {
            console.log(await stack.report());
        }
    });

    after(() => stack?.remove());

    it("is named by the doctor, after a change to its password or its Secret", async () => {
        const clients = { orders: { access: [{ prefix: "/orders/" }] }, tools: { admin: true } };
        stack = await EtcdStack.create({ replicas: 1, clients });
        await stack.upped();
        const table = await cliOk(stack, "access /orders/17");
        assert.match(table, /^orders-\w+ +orders +readwrite +prefix \/orders\/ .*users and Secrets match the config/ms);

        const user = /^orders-\w+/m.exec(table)![0];
        await cliOk(stack, `etcdctl -- user passwd ${user} --interactive=false`, "another\n");
        await repaired(stack, "client-password-changed");
        assert.match(await cliOk(stack, "doctor"), /the login in its Secret works now/);

        const patch = JSON.stringify({ stringData: { password: "mistyped" } });
        await stack.kubectl("patch", "secret", `${stack.name}-client-orders`, "--patch", patch);
        await stack.kubectl("delete", "secret", `${stack.name}-client-tools`);
        assert.match(await cliOk(stack, "access"), /tools: The Secret \S+ in namespace \S+ does not exist/);
        await repaired(stack, "client-secret-rejected");
    });
});
