// Update plans. A dry run's UIDs, versions and ports are not those of the update, so a plan must not contain them.
import assert from "node:assert/strict";
import * as path from "path";

import { EtcdStack } from "../../support/e2e/stack";

describe("pulumi up --plan", () => {
    it("creates a stack, scales it, exposes it and adds a CA", () =>
        EtcdStack.with({ replicas: 1, memberServices: { type: "NodePort" } }, async (unplanned) => {
            const stack = unplanned.withEnvironment({ PULUMI_EXPERIMENTAL: "true" });
            const plan = path.join(process.env.TEST_WORK!, `${stack.namespace}.plan`);
            const changes = [
                { clients: { orders: { admin: true } } },
                { replicas: 2, clientServiceType: "NodePort" },
                { tlsCaGenerations: [1, 2] },
            ];
            for (const change of changes) {
                await stack.configureAll(change);
                const preview = await stack.preview("--save-plan", plan);
                assert.ok(preview.ok, preview.text);
                await stack.upped("--plan", plan);
            }
        }));
});
