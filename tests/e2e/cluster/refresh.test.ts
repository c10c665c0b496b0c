// A refresh of a healthy stack leaves nothing to update. The provider checks each object's health during a refresh,
// whatever pulumi.com/waitFor says, and the engine updates an unhealthy object even if its inputs are unchanged.
import assert from "node:assert/strict";

import { Bucket } from "../../support/bucket";
import { backUp } from "../../support/e2e/backups";
import { define, PROMETHEUS_TYPES, undefine } from "../../support/e2e/definitions";
import { changed, EtcdStack } from "../../support/e2e/stack";

/** The local cluster has no load balancers. It enforces no NetworkPolicy here, so backups can reach the store. */
const FEATURES = {
    tls: "generated",
    tlsClientAuth: true,
    tlsExtraNames: ["etcd.example.org"],
    authTokenType: "jwt",
    clients: { orders: { access: [{ prefix: "/orders/" }] }, admin: { admin: true, login: "certificate" } },
    defragmentation: "0 0 1 1 *",
    monitoring: { enabled: true },
    monitoringNamespace: "monitoring",
    clientServiceType: "NodePort",
    externalHost: "nodes.example.org",
    memberServices: { type: "NodePort", host: "nodes.example.org" },
    egress: "restricted",
    commonLabels: { team: "platform" },
};

describe("pulumi refresh", () => {
    before(() => define(process.env.TEST_PROMETHEUS_OPERATOR!, PROMETHEUS_TYPES));
    after(() => undefine(PROMETHEUS_TYPES));

    it("leaves nothing to update in a healthy stack with every feature", async () => {
        await Bucket.with(async (bucket) => {
            await EtcdStack.with({ replicas: 1 }, async (stack) => {
                await bucket.giveKeysTo(stack.namespace);
                await stack.configureAll({ ...FEATURES, backup: bucket.backup });
                await stack.upped();
                // The backup writes to a ConfigMap that Pulumi manages.
                await backUp(stack, "first");
                // `pulumi up` does not wait for the metrics pod.
                const workloads = [`deployment/${stack.name}-backup-metrics`, `statefulset/${stack.name}`];
                await stack.kubectl(
                    "wait",
                    "--for=jsonpath={.status.availableReplicas}=1",
                    "--timeout=300s",
                    ...workloads,
                );

                const refreshed = await stack.refresh();
                assert.ok(refreshed.ok, refreshed.text);
                assert.deepEqual(changed(refreshed), {}, refreshed.text);
                const preview = await stack.preview("--expect-no-changes");
                assert.ok(preview.ok, `${refreshed.text}\n${preview.text}`);
                assert.deepEqual(changed(preview), {}, preview.text);
            });
        });
    });
});
