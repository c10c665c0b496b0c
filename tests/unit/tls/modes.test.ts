// The resources that each TLS mode registers.
import assert from "node:assert/strict";

import * as pulumi from "@pulumi/pulumi";

import { registerCluster } from "../../support/unit/component";
import { valueOf } from "../../support/unit/mocks";

describe("tls: generated", () => {
    it("creates the certificates, keeps the CA key out of Kubernetes, and outputs the CA", async () => {
        const [cluster, registered] = await registerCluster({ name: "db", externalHost: "10.1.2.3" });
        const tls = registered.filter(({ type }) => type.startsWith("tls:"));
        assert.deepEqual(tls.map(({ type, name }) => `${type.split(":").pop()} ${name}`).sort(), [
            "CertRequest etcd-tls",
            "LocallySignedCert etcd-tls",
            "PrivateKey etcd-ca",
            "PrivateKey etcd-tls",
            "SelfSignedCert etcd-ca",
        ]);
        assert.ok(tls.every(({ options: { parent } }) => parent === "etcd"));
        assert.equal(await valueOf(cluster.endpoint), "https://db-client.default.svc.cluster.local:2379");
        assert.equal(await valueOf(cluster.caCert), "etcd-ca certPem");
        assert.equal(await pulumi.isSecret(cluster.caCert), false);
        const request = tls.find(({ type }) => type.endsWith("CertRequest"))!.inputs;
        assert.ok((request["dnsNames"] as string[]).includes("*.db.default.svc.cluster.local"));
        assert.deepEqual(request["ipAddresses"], ["127.0.0.1", "::1", "10.1.2.3"]);
        // The CA's private key never reaches Kubernetes.
        const text = JSON.stringify(registered.filter(({ type }) => type.startsWith("kubernetes:")));
        const encoded = (plain: string) => Buffer.from(plain).toString("base64");
        assert.ok(text.includes(encoded("etcd-tls privateKeyPemPkcs8")) && text.includes(encoded("etcd-ca certPem")));
        assert.ok(!text.includes(encoded("etcd-ca privateKeyPem")) && !text.includes("privateKeyPem"));
        assert.ok(!text.includes(encoded("etcd-ca privateKeyPemPkcs8")));
    });

    /** Describes the CAs, the signer and the TLS Secret for a list of CA generations. */
    const withCas = async (tlsCaGenerations?: number[]) => {
        const [cluster, registered] = await registerCluster({ tls: "generated", tlsCaGenerations });
        const named = (kind: string) => registered.filter(({ type }) => type.endsWith(kind)).map(({ name }) => name);
        const leaf = registered.find(({ type }) => type.endsWith("LocallySignedCert"))!.inputs;
        const secret = registered.find(
            ({ type, inputs }) => type.endsWith(":Secret") && /ca.crt/.test(JSON.stringify(inputs)),
        )!;
        const encoded = /"ca.crt":"([^"]+)"/.exec(JSON.stringify(secret.inputs))![1]!;
        const set = registered.find(({ type }) => type.endsWith(":StatefulSet"))!;
        const { name } = secret.inputs.metadata as { name: string };
        const trusted = Buffer.from(encoded, "base64").toString();
        assert.equal(await valueOf(cluster.caCert), trusted, "clients and members trust different CAs");
        assert.ok(set.options.dependsOn.includes(secret.name), "the StatefulSet does not wait for its Secret");
        for (const kind of [":StatefulSet", ":Job"]) {
            const { inputs } = registered.find(({ type }) => type.endsWith(kind))!;
            assert.ok(JSON.stringify(inputs).includes(`"secretName":"${name}"`), `${kind} does not mount ${name}`);
        }
        const recorded = registered.find(({ type }) => type.endsWith(":EtcdCluster"))!.inputs.tlsCaGenerations;
        return {
            keys: named("PrivateKey").filter((each) => each !== "etcd-tls"),
            cas: named("SelfSignedCert"),
            // The key is wrapped as a Pulumi secret.
            signer: [leaf.caCertPem, (leaf.caPrivateKeyPem as { value: string }).value],
            secrets: [secret.name, name],
            trusted,
            recorded,
            template: JSON.stringify((set.inputs.spec as { template: object }).template),
        };
    };
    const signedBy = (name: string) => [`${name} certPem`, `${name} privateKeyPem`];

    it("signs with the first CA and trusts all of them, in a Secret that the pod template names", async () => {
        const { template, ...both } = await withCas([1, 2]);
        assert.deepEqual(both, {
            keys: ["etcd-ca", "etcd-ca-2"],
            cas: ["etcd-ca", "etcd-ca-2"],
            signer: signedBy("etcd-ca"),
            secrets: ["etcd-tls-1-2", "infra-etcd-cluster-tls-1-2"],
            trusted: "etcd-ca certPemetcd-ca-2 certPem",
            recorded: [1, 2],
        });
        const switched = await withCas([2, 1]);
        assert.deepEqual(switched.signer, signedBy("etcd-ca-2"));
        assert.equal(switched.trusted, "etcd-ca-2 certPemetcd-ca certPem");
        const finished = await withCas([2]);
        assert.deepEqual([finished.cas, finished.trusted], [["etcd-ca-2"], "etcd-ca-2 certPem"]);
        const templates = [template, switched.template, finished.template, (await withCas()).template];
        assert.equal(new Set(templates).size, 4, "a step does not restart the members");
    });

    it("uses names without a suffix for generation 1", async () => {
        const first = await withCas();
        assert.deepEqual([first.keys, first.cas, first.signer], [["etcd-ca"], ["etcd-ca"], signedBy("etcd-ca")]);
        assert.deepEqual([first.secrets, first.trusted], [["etcd-tls", "infra-etcd-cluster-tls"], "etcd-ca certPem"]);
        assert.equal(first.recorded, undefined);
        assert.deepEqual(await withCas([1]), first);
    });
});

describe("tls: cert-manager", () => {
    const ISSUED = /^kubernetes:cert-manager\.io\/v1:/;

    it("requests a CA and a certificate in order, and creates no TLS Secret itself", async () => {
        const [cluster, registered] = await registerCluster({ tls: "cert-manager", name: "db", namespace: "data" });
        const issued = registered.filter(({ type }) => ISSUED.test(type));
        const chain = issued.map(({ type, name, options }) => [
            `${type.split(":").pop()} ${name}`,
            options.dependsOn.filter((each) => each !== "etcd-formation"),
        ]);
        assert.deepEqual(chain, [
            ["Issuer etcd-self-signed", []],
            ["Certificate etcd-ca", ["etcd-self-signed"]],
            ["Issuer etcd-ca", ["etcd-ca"]],
            ["Certificate etcd-tls", ["etcd-ca"]],
        ]);
        assert.ok(issued.every(({ options: { parent } }) => parent === "etcd"));
        const secrets = registered.filter(({ type }) => type.endsWith(":Secret")).map(({ name }) => name);
        assert.deepEqual(secrets.sort(), ["etcd-jwt-key", "etcd-root-password"]);
        assert.ok(registered.every(({ type }) => !type.startsWith("tls:")));
        const { inputs, options } = registered.find(({ type }) => type.endsWith(":StatefulSet"))!;
        assert.ok(options.dependsOn.includes("etcd-tls"), "the pods would be created before their Secret");
        const clients = registered.find(({ name }) => name === "etcd-client")!;
        assert.ok(
            clients.options.dependsOn.includes("etcd-tls"),
            "the client Service does not wait for the certificate",
        );
        const spec = issued[3]!.inputs["spec"] as { secretName: string; dnsNames: string[] };
        assert.match(JSON.stringify(inputs), new RegExp(`"secretName":"${spec.secretName}"`));
        assert.ok(spec.dnsNames.includes("*.db.data.svc.cluster.local"));
        assert.equal(await valueOf(cluster.endpoint), "https://db-client.data.svc.cluster.local:2379");
        // Reading the CA from the Secret would put the private key into the stack's state.
        assert.equal(await valueOf(cluster.caCert), undefined);
    });

    it("requests only the certificate if tlsIssuer is set", async () => {
        const [, registered] = await registerCluster({ tls: "cert-manager", tlsIssuer: "ClusterIssuer/company" });
        const [certificate, ...others] = registered.filter(({ type }) => ISSUED.test(type));
        assert.deepEqual(others, []);
        assert.deepEqual([certificate!.name, certificate!.options.dependsOn], ["etcd-tls", ["etcd-formation"]]);
        const { issuerRef } = certificate!.inputs["spec"] as { issuerRef: object };
        assert.deepEqual(issuerRef, { name: "company", kind: "ClusterIssuer", group: "cert-manager.io" });
        const component = registered.find(({ type }) => type === "etcd:index:EtcdCluster")!.inputs;
        assert.deepEqual([component["tls"], component["tlsIssuer"]], ["cert-manager", "ClusterIssuer/company"]);
    });
});

describe("tls: secret", () => {
    it("creates no certificate", async () => {
        const [cluster, registered] = await registerCluster({ tls: "secret", tlsSecret: "mine" });
        assert.ok(registered.every(({ type, name }) => !type.startsWith("tls:") && name !== "etcd-tls"));
        assert.equal(await valueOf(cluster.caCert), undefined);
    });
});

describe("tls: off", () => {
    it("creates no certificate and outputs an http URL", async () => {
        const [cluster, registered] = await registerCluster({ tls: "off" });
        assert.ok(registered.every(({ type, name }) => !type.startsWith("tls:") && name !== "etcd-tls"));
        assert.equal(await valueOf(cluster.caCert), undefined);
        assert.equal(
            await valueOf(cluster.endpoint),
            "http://infra-etcd-cluster-client.default.svc.cluster.local:2379",
        );
    });
});
