// A change that cannot reach etcd, because `kubectl scale` has stopped all members, must not pass for done.
import assert from "node:assert/strict";

import { EtcdView } from "../../support/e2e/etcd";
import { EtcdStack, type Outcome } from "../../support/e2e/stack";
import { firstUp } from "../../support/e2e/first-up";
import { typed } from "../../support/runbook";
import { call, login } from "../../support/shell/client";

function assertFails({ ok, text }: Outcome, pattern: RegExp): void {
    assert.equal(ok, false, text);
    assert.match(text, pattern);
}

describe("with the StatefulSet scaled to 0", () => {
    it("removing a client and rotating the root password fail, and the remedy that they name applies both", () =>
        EtcdStack.with({ replicas: 1, clients: { app: { access: [{ prefix: "/app/" }] } } }, async (stack) => {
            const { view: before } = await firstUp(stack, 1);
            await stack.kubectl("scale", "statefulset", stack.name, "--replicas=0");
            await stack.kubectl("wait", "pod", `${stack.name}-0`, "--for=delete", "--timeout=180s");
            assert.match((await stack.upped()).text, /etcd is down: StatefulSet \S+ has no pods/);

            const notApplied = /scaled to 0, so nothing was changed in etcd.*pulumi up --refresh/;
            await stack.unset("clients");
            assertFails(await stack.up(), notApplied);

            await stack.configureSecret("previousRootPassword", before.password);
            await stack.configureSecret("rootPassword", "another-password");
            assertFails(await stack.up(), notApplied);
            await stack.unset("previousRootPassword");
            const refused = await stack.up();
            assertFails(refused, /previousRootPassword cannot be removed or replaced yet/);
            assert.doesNotMatch(refused.text, /pulumi destroy/);

            await typed(stack, /^ *(kubectl .*previousRootPassword)$/m.exec(refused.text)![1]!);
            await stack.upped("--refresh");
            await stack.unset("previousRootPassword");
            await stack.upped();
            const { endpoint, password } = await EtcdView.of(stack);
            await assert.rejects(login(endpoint, before.password), /authentication failed/);
            const { users } = await call(endpoint, "auth/user/list", {}, await login(endpoint, password));
            assert.deepEqual(users, ["root"]);
        }));
});
