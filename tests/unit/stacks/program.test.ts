// `etcdStack` in a program that has arguments, config keys and a provider of its own.
import assert from "node:assert/strict";

import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";

import { etcdStack, type EtcdStackSettings } from "../../../stacks";
import { mockEngine, settled, warningsDuring } from "../../support/unit/mocks";

/** The project is the checkout's, so its Pulumi.yaml declares the defaults. */
async function deploy(config: Record<string, string>, program: () => unknown) {
    const registered = mockEngine();
    pulumi.runtime.setAllConfig({ "kubernetes:context": "a", ...config });
    try {
        const warnings = await warningsDuring(async () => {
            program();
            await settled();
        });
        const find = (type: string) => registered.find((each) => each.type.endsWith(type))!;
        const { replicas } = find(":StatefulSet").inputs.spec as { replicas: number };
        return { find, replicas, warnings: warnings.join("\n") };
    } finally {
        pulumi.runtime.setAllConfig({});
    }
}

const deployWith = (config: Record<string, string>, settings: EtcdStackSettings) =>
    deploy(config, () => etcdStack(settings));

describe("etcdStack", () => {
    it("combines the config with arguments that are Outputs, and records their keys", async () => {
        const args = { namespace: pulumi.output("data"), replicas: undefined };
        const { find, replicas } = await deployWith({ "etcd:replicas": "5" }, { args });
        assert.equal(replicas, 5);
        assert.equal(find(":EtcdCluster").inputs.namespace, "data");
        assert.deepEqual(find(":EtcdCluster").inputs.configLayout, { argumentKeys: ["namespace"] });
    });

    it("reports a key that is set both ways together with a misspelled one", () =>
        assert.rejects(
            deployWith(
                { "etcd:replicas": "5", "etcd:storageSiz": "2Gi", "etcd:region": "x" },
                { args: { replicas: 1 }, ownKeys: ["region"] },
            ),
            /2 problems:\n.*pulumi config rm etcd:replicas\n.*storageSize.*ownKeys/,
        ));

    it("lets an argument replace a default of Pulumi.yaml", async () => {
        assert.equal((await deployWith({ "etcd:replicas": "3" }, { args: { replicas: 5 } })).replicas, 5);
    });

    it("refuses an own key that is a setting, and a setting outside args", async () => {
        await assert.rejects(deployWith({}, { ownKeys: ["version"] }), /configNamespace/);
        await assert.rejects(deployWith({}, { replicas: 5 } as EtcdStackSettings), /but not replicas/);
    });

    it("reads another config namespace, and warns about a setting outside it", async () => {
        const config = { "db:replicas": "5", "etcd:replicas": "7", "etcd:region": "x", "etcd:version": "1" };
        const { replicas, warnings } = await deployWith(config, { configNamespace: "db", ownKeys: ["version"] });
        assert.equal(replicas, 5);
        assert.deepEqual(warnings.match(/\S+ is ignored/g), ["etcd:replicas is ignored"]);
    });
});

describe("the outputs for an application", () => {
    it("are not secret, and depend on neither a Job nor a Secret", async () => {
        const { find } = await deploy({}, () => {
            const { outputs } = etcdStack({
                args: { name: "db", clients: { orders: { admin: true, namespace: "shop" } } },
            });
            const labels = { ...outputs.clients.orders, service: outputs.clientService };
            new k8s.core.v1.Pod("application", { metadata: { labels } });
        });
        const { wire, options } = find(":Pod");
        const username = `orders-${"etcd-client-orders-1-generated".padEnd(32, "x")}`;
        assert.deepEqual(wire.metadata, {
            labels: { secretName: "db-client-orders", namespace: "shop", username, service: "db-client" },
        });
        assert.deepEqual(options.dependsOn, ["etcd-client-orders-1", "etcd-complete"]);
    });
});
