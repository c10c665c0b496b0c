/* eslint-disable @typescript-eslint/no-explicit-any -- plain objects, read at any depth */
// The labels and annotations of a client's Secrets.
import assert from "node:assert/strict";

import * as pulumi from "@pulumi/pulumi";

import type { EtcdClient, EtcdClusterArgs } from "../../../components";
import { problemsOf } from "../../../components/etcd-cluster/settings/validation/validate";
import { registerCluster } from "../../support/unit/component";

const REFLECT = "reflector.v1.k8s.emberstack.com/reflection-allowed";

const argsWith = (orders: EtcdClient): EtcdClusterArgs => ({
    tls: "cert-manager",
    commonLabels: { team: "platform", tier: "data" },
    clients: { orders: { admin: true, ...orders }, other: { admin: true } },
});

/** The inputs of all resources, by kind and name. */
async function inputsWith(orders: EtcdClient): Promise<Record<string, any>> {
    const [, registered] = await registerCluster(argsWith(orders));
    return Object.fromEntries(
        registered.map(({ type, name, inputs }) => [`${type.split(":").at(-1)} ${name}`, inputs]),
    );
}

describe("a client's labels and annotations", () => {
    const plain = { labels: { team: "shop" }, annotations: { [REFLECT]: "true" } };

    it("reach both of its Secrets, and change no other resource", async () => {
        const expected = await inputsWith({});
        for (const metadata of [
            expected["Secret etcd-client-orders"].metadata,
            expected["Certificate etcd-client-orders-tls"].spec.secretTemplate,
        ]) {
            metadata.labels = { ...metadata.labels, team: "shop" };
            metadata.annotations = plain.annotations;
        }
        assert.deepEqual(await inputsWith(plain), expected);
    });

    it("may be Outputs, or the booleans that pulumi config makes of true", async () => {
        const expected = await inputsWith(plain);
        for (const given of [
            { labels: { team: " shop" }, annotations: { [REFLECT]: true } },
            { labels: pulumi.output({ team: " shop" }), annotations: { [REFLECT]: pulumi.output(true) } },
        ]) {
            const found = await inputsWith(given as never);
            for (const name of ["Secret etcd-client-orders", "Certificate etcd-client-orders-tls"]) {
                assert.deepEqual(found[name], expected[name]);
            }
        }
    });

    it("are refused if Pulumi, this program or cert-manager owns the name", () => {
        const refused = (args: EtcdClusterArgs): string[] =>
            problemsOf(args).map(({ key }) => key.replace("clients.orders.", ""));
        for (const [field, name] of [
            ["labels", "k8s-app"],
            ["labels", "etcd-cluster/archiver"],
            ["labels", "pulumi.com/a"],
            ["labels", "no spaces"],
            ["annotations", "etcd-cluster/owner"],
            ["annotations", "pulumi.com/skipAwait"],
            ["annotations", "cert-manager.io/issuer"],
        ] as const) {
            assert.deepEqual(refused(argsWith({ [field]: { [name]: "a" } })), [`${field}.${name}`]);
        }
        assert.deepEqual(refused(argsWith({ annotations: { "cert-manager.io/allow-direct-injection": "true" } })), []);
        assert.deepEqual(refused({ ...argsWith({ annotations: { "cert-manager.io/a": "b" } }), tls: "generated" }), []);
    });

    it("refuses commonAnnotations that cert-manager would not put on a Secret", () => {
        const commonAnnotations = { "cert-manager.io/issuer": "a" };
        const keys = (args: EtcdClusterArgs) => problemsOf(args).map(({ key }) => key);
        assert.deepEqual(keys({ commonAnnotations, tls: "cert-manager" }), [
            "commonAnnotations.cert-manager.io/issuer",
        ]);
        assert.deepEqual(keys({ commonAnnotations }), []);
    });
});
