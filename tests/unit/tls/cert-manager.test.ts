// The cert-manager manifests. tests/e2e/cluster/cert-manager.test.ts checks them against the real CRDs.
import assert from "node:assert/strict";

import * as pulumi from "@pulumi/pulumi";

import type { EtcdClusterArgs } from "../../../components";
import {
    caCertificate,
    caIssuer,
    clientCertificate,
    memberCertificate,
    selfSignedIssuer,
} from "../../../components/etcd-cluster/resources/tls/cert-manager";
import { parseIssuer } from "../../../components/etcd-cluster/settings/formats/tls-issuer";
import { certificateNames } from "../../../components/etcd-cluster/resources/tls/subject-alternative-names";
import { valueOf } from "../../support/unit/mocks";
import { optionsOf } from "../../support/unit/options";

const OPTIONS = optionsOf({ tls: "cert-manager", name: "db", namespace: "data" });
const ALL = [selfSignedIssuer, caCertificate, caIssuer, memberCertificate];
const KEY = { algorithm: "ECDSA", size: 256, encoding: "PKCS8" };
const specOf = (args: EtcdClusterArgs) =>
    memberCertificate(optionsOf({ tls: "cert-manager", ...args })).spec as Record<string, unknown>;
const hours = (duration: unknown) => Number(/^(\d+)h0m0s$/.exec(String(duration))![1]);

const LABELS = {
    "app.kubernetes.io/name": "etcd",
    "app.kubernetes.io/instance": "db",
    "app.kubernetes.io/component": "etcd",
    "app.kubernetes.io/managed-by": "pulumi",
    "k8s-app": "db",
    app: "etcd",
};

describe("the cert-manager objects", () => {
    it("have the cluster's labels and no annotation that makes the provider wait", () => {
        const objects = ALL.map((each) => each(OPTIONS));
        assert.deepEqual(
            objects.map(({ kind, metadata }) => `${kind} ${(metadata as { name: string }).name}`),
            ["Issuer db-self-signed", "Certificate db-ca", "Issuer db-ca", "Certificate db-tls"],
        );
        for (const { apiVersion, metadata } of objects) {
            assert.equal(apiVersion, "cert-manager.io/v1");
            const { name, ...rest } = metadata as { name: string };
            assert.ok(name);
            assert.deepEqual(rest, {
                namespace: "data",
                labels: LABELS,
                annotations: { "pulumi.com/patchForce": "true" },
            });
        }
    });

    it("start with a self-signed CA that keeps its key and lasts ten years", () => {
        assert.deepEqual(selfSignedIssuer(OPTIONS).spec, { selfSigned: {} });
        assert.deepEqual(caIssuer(OPTIONS).spec, { ca: { secretName: "db-ca" } });
        assert.deepEqual(caCertificate(OPTIONS).spec, {
            isCA: true,
            commonName: "db CA",
            secretName: "db-ca",
            secretTemplate: { labels: LABELS },
            duration: "87600h0m0s",
            renewBefore: "17520h0m0s",
            usages: ["cert sign", "crl sign", "digital signature"],
            privateKey: { ...KEY, rotationPolicy: "Never" },
            issuerRef: { name: "db-self-signed", kind: "Issuer", group: "cert-manager.io" },
        });
    });

    it("include a one-year server and client certificate in the Secret that the members mount", () => {
        const { dns, addresses } = certificateNames(OPTIONS);
        assert.deepEqual(memberCertificate(OPTIONS).spec, {
            commonName: "db",
            dnsNames: dns,
            ipAddresses: addresses,
            secretName: "db-tls",
            secretTemplate: { labels: LABELS },
            duration: "8760h0m0s",
            renewBefore: "2920h0m0s",
            usages: ["digital signature", "server auth", "client auth"],
            privateKey: { ...KEY, rotationPolicy: "Always" },
            issuerRef: { name: "db-ca", kind: "Issuer", group: "cert-manager.io" },
        });
    });

    it("include a client certificate for each application's user, in its namespace", () => {
        const options = optionsOf({
            tls: "cert-manager",
            name: "db",
            tlsIssuer: "ClusterIssuer/company",
            clients: { orders: { admin: true, namespace: "shop" } },
        });
        const { kind, metadata, spec } = clientCertificate(options, options.clients[0]!, "shop", "orders-1a2b");
        const { name, namespace } = metadata as Record<string, string>;
        assert.deepEqual([kind, namespace, name], ["Certificate", "shop", "db-client-orders.tls"]);
        const { commonName, usages, secretName, dnsNames, issuerRef } = spec as Record<string, unknown>;
        assert.deepEqual([commonName, secretName, dnsNames], ["orders-1a2b", name, undefined]);
        assert.deepEqual(usages, ["digital signature", "client auth"]);
        assert.deepEqual(issuerRef, { name: "company", kind: "ClusterIssuer", group: "cert-manager.io" });
    });

    it("identify a gateway client without a common name", async () => {
        const options = optionsOf({ tls: "cert-manager", clients: { patroni: { admin: true, login: "gateway" } } });
        const { spec } = clientCertificate(options, options.clients[0]!, "default", "patroni-1a2b");
        const { commonName, subject, uris } = (await valueOf(pulumi.output(spec))) as Record<string, unknown>;
        assert.deepEqual(
            [commonName, subject, uris],
            [undefined, { organizationalUnits: ["patroni-1a2b"] }, ["urn:etcd:user:patroni-1a2b"]],
        );
    });

    it("cover future ordinals and the external host", () => {
        const [one, nine] = [1, 9].map((replicas) => specOf({ replicas }));
        assert.deepEqual(one, nine);
        assert.ok((one!.dnsNames as string[]).includes("*.infra-etcd-cluster.default.svc.cluster.local"));
        assert.ok((specOf({ externalHost: "n.example" }).dnsNames as string[]).includes("n.example"));
        assert.ok((specOf({ externalHost: "[2001:db8::1]" }).ipAddresses as string[]).includes("2001:db8::1"));
    });

    it("satisfy the checks of cert-manager's webhook", () => {
        const longest = optionsOf({ tls: "cert-manager", name: "x".repeat(52) });
        for (const certificate of [caCertificate(longest), memberCertificate(longest)]) {
            const { commonName, duration, renewBefore } = certificate.spec as Record<string, string>;
            assert.ok(commonName!.length <= 64);
            assert.ok(hours(renewBefore) < hours(duration));
        }
    });
});

describe("an issuer", () => {
    const group = "cert-manager.io";
    const cases: [text: string, reference: object | undefined][] = [
        ["ca", { name: "ca", kind: "Issuer", group }],
        ["a.b-c", { name: "a.b-c", kind: "Issuer", group }],
        ["Issuer/ca", { name: "ca", kind: "Issuer", group }],
        ["ClusterIssuer/ca", { name: "ca", kind: "ClusterIssuer", group }],
        ["ClusterIssuer.cert-manager.io/ca", { name: "ca", kind: "ClusterIssuer", group }],
        [
            "StepClusterIssuer.certmanager.step.sm/ca",
            { name: "ca", kind: "StepClusterIssuer", group: "certmanager.step.sm" },
        ],
        // Invalid: a kind that cert-manager's group lacks, and a group without a dot, which belongs to Kubernetes.
        ["StepIssuer/ca", undefined],
        ["StepIssuer.cert-manager.io/ca", undefined],
        ["Deployment.apps/ca", undefined],
        ["clusterissuer/ca", undefined],
        ["ClusterIssuer/", undefined],
        ["ClusterIssuer/ca/x", undefined],
        ["ClusterIssuer/ca\n", undefined],
        ["StepIssuer.step..sm/ca", undefined],
        ["", undefined],
    ];
    for (const [text, reference] of cases) {
        it(`called ${JSON.stringify(text)} ${reference ? "is parsed" : "is rejected"}`, () => {
            assert.deepEqual(parseIssuer(text), reference);
        });
    }

    it("signs the members' certificate if tlsIssuer names it", () => {
        const { issuerRef } = specOf({ tlsIssuer: "ClusterIssuer/company" });
        assert.deepEqual(issuerRef, { name: "company", kind: "ClusterIssuer", group });
    });
});
