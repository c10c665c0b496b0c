/* eslint-disable @typescript-eslint/no-explicit-any -- plain objects, read at any depth */
// The users, Secrets and certificates of applications.
import assert from "node:assert/strict";

import * as pulumi from "@pulumi/pulumi";

import type { EtcdClientLogin, EtcdClusterArgs } from "../../../components";
import { registerCluster, rolloutTrigger } from "../../support/unit/component";
import type { Registered } from "../../support/unit/mocks";

describe("each application", () => {
    it("gets a user, and a Secret after the rollout has created the user", async () => {
        const clients = {
            orders: { access: [{ prefix: "/orders/" }], namespace: "shop", generations: [2, 1] },
            boss: { admin: true },
        };
        // By default the mocks give a user's suffix and its password the same value.
        const answers = { "random:index/randomPassword:RandomPassword": { result: "a-generated-password" } };
        const [, registered] = await registerCluster({ clients }, answers);
        const secrets = registered.filter(({ type, name }) => /Secret$/.test(type) && /^etcd-client/.test(name));
        const decode = ({ inputs }: Registered) => {
            const { metadata, data, type } = inputs as any;
            const texts = Object.entries(data.value).map(([key, value]) => [
                key,
                Buffer.from(String(value), "base64").toString(),
            ]);
            return { name: metadata.name, namespace: metadata.namespace, type, data: Object.fromEntries(texts) };
        };
        const named = (name: string) => decode(secrets.find((each) => each.name === name)!);
        // The resource and the object share one hash, so a reverted change reuses the existing Secret.
        const listed = secrets.find(({ name }) => name.startsWith("etcd-clients-"))!;
        assert.equal(named(listed.name).name, listed.name.replace("etcd-", "infra-etcd-cluster-"));
        const orders = named("etcd-client-orders");
        assert.match(orders.name, /^infra-etcd-cluster-client-orders$/);
        assert.deepEqual([orders.namespace, named("etcd-client-boss").namespace], ["shop", "default"]);
        assert.match(orders.data.username, /^orders-etcd-client-orders-2-generated/);
        assert.match(orders.data.endpoint, /^https:/);
        assert.equal(orders.data.endpoints.split(",").length, 3);
        assert.match(orders.data["tls.crt"], /etcd-client-orders-2 certPem/);
        assert.ok(
            secrets.every(({ name, options }) => name === listed.name || options.dependsOn.includes("etcd-rollout")),
        );

        // Existing stacks have this value, and a change would replace the user.
        const [suffix] = registered.filter(({ name, type }) => name === "etcd-client-boss-1" && /String$/.test(type));
        assert.deepEqual(suffix!.inputs.keepers, { login: "password" });

        const { list } = named(listed.name).data;
        const lines = (list as string)
            .split("\n")
            .map((line) => line.replace(/-etcd-client\S*/g, "").replace(/ \S*generated\S*/, " password"));
        const grant = `${Buffer.from("/orders/").toString("base64")} ${Buffer.from("/orders0").toString("base64")}`;
        const twice = ["user orders password", `grant orders readwrite ${grant}`];
        assert.deepEqual(lines, [...twice, ...twice, "user boss password", "admin boss", ""]);
        assert.notEqual(await rolloutTrigger({ clients }), await rolloutTrigger({}));
        const plain = registered.filter(({ type }) => /:(StatefulSet|Job|ConfigMap)$/.test(type));
        assert.ok(plain.every((each) => !JSON.stringify(each).includes(orders.data.password)));
    });

    /** The inputs of one client's resources, by the last part of their type. */
    const resourcesOf = async (login: EtcdClientLogin) => {
        const [, registered] = await registerCluster({ tlsClientAuth: true, clients: { app: { admin: true, login } } });
        const own = registered.filter(({ name }) => name.startsWith("etcd-client-app"));
        return Object.fromEntries(own.map(({ type, inputs }) => [type.split(":").at(-1), inputs])) as any;
    };

    it("keeps its user and password from password to gateway, but gets a new user for certificate login", async () => {
        const [password, gateway] = [await resourcesOf("password"), await resourcesOf("gateway")];
        assert.deepEqual(gateway.RandomString, password.RandomString);
        assert.deepEqual(gateway.RandomPassword, password.RandomPassword);
        assert.ok(gateway.Secret.data.value.password);
        assert.deepEqual((await resourcesOf("certificate")).RandomString.keepers, { login: "certificate" });
    });

    it("gets a certificate without a common name only for the gateway, and always a PKCS#8 key", async () => {
        for (const [login, field] of [
            ["password", "commonName"],
            ["certificate", "commonName"],
            ["gateway", "organizationalUnit"],
        ] as const) {
            const { CertRequest, Secret } = await resourcesOf(login);
            const decoded = (key: string) => Buffer.from(Secret.data.value[key], "base64").toString();
            assert.deepEqual(CertRequest.subject, { [field]: decoded("username") });
            assert.equal(decoded("tls.key"), "etcd-client-app-1 privateKeyPemPkcs8");
        }
    });

    it("gets a cert-manager certificate if the issuer can sign in its namespace", async () => {
        const clients = { orders: { admin: true }, far: { admin: true, namespace: "shop" } };
        const issued = async (args: EtcdClusterArgs) =>
            (await registerCluster({ clients, ...args }))[1]
                .filter(({ type, name }) => type.endsWith(":Certificate") && name.startsWith("etcd-client"))
                .map(({ name, inputs, options }) => {
                    assert.ok(options.dependsOn.includes("etcd-rollout"));
                    const { metadata, spec } = inputs as any;
                    return `${name} ${metadata.namespace} ${/^[a-z]+/.exec(spec.commonName)![0]}`;
                });
        assert.deepEqual(await issued({}), []);
        assert.deepEqual(await issued({ tls: "cert-manager" }), ["etcd-client-orders-tls default orders"]);
        const unresolved = await issued({ tls: "cert-manager", namespace: pulumi.output("shop") });
        assert.equal(unresolved.length, 2, "an unresolved namespace may be the application's");
        const everywhere = { tls: "cert-manager", tlsIssuer: "ClusterIssuer/company" } as const;
        const both = ["etcd-client-far-tls shop far", "etcd-client-orders-tls default orders"];
        assert.deepEqual((await issued(everywhere)).sort(), both);
    });
});
