/* eslint-disable @typescript-eslint/no-explicit-any -- plain objects, read at any depth */
// `tlsLifetime` and `tlsKeyAlgorithm` with cert-manager.
import assert from "node:assert/strict";

import * as pulumi from "@pulumi/pulumi";

import type { EtcdClusterArgs } from "../../../components";
import { normalized } from "../../../components/etcd-cluster/settings/validation/normalize";
import { registerCluster } from "../../support/unit/component";
import { validated, warningsOf } from "../../support/unit/validation";

const BASE = { tls: "cert-manager", clients: { orders: { admin: true } } } satisfies EtcdClusterArgs;

/** The specs of the Certificates, by resource name. */
async function specsOf(args: EtcdClusterArgs): Promise<Record<string, any>> {
    const [, registered] = await registerCluster({ ...BASE, ...args });
    const certificates = registered.filter(({ type }) => type.endsWith(":Certificate"));
    return Object.fromEntries(certificates.map(({ name, inputs }) => [name, inputs.spec]));
}

const warned = (args: EtcdClusterArgs): string => warningsOf(args).join("\n");

describe("certificates from cert-manager", () => {
    it("get the lifetime and the key that are set, while the CA stays as it is", async () => {
        const before = await specsOf({});
        const after = await specsOf({ tlsLifetime: "90 days", tlsKeyAlgorithm: "RSA-3072" });
        for (const name of ["etcd-tls", "etcd-client-orders-tls"]) {
            const { duration, renewBefore, privateKey } = after[name];
            assert.deepEqual([duration, renewBefore], ["2160h0m0s", "720h0m0s"]);
            assert.deepEqual(privateKey, { algorithm: "RSA", size: 3072, encoding: "PKCS8", rotationPolicy: "Always" });
        }
        assert.ok(after["etcd-tls"].usages.includes("key encipherment"));
        assert.ok(before["etcd-ca"].isCA);
        assert.deepEqual(after["etcd-ca"], before["etcd-ca"]);
    });

    it("take both settings from Outputs, and write durations as Go prints them", async () => {
        const specs = await specsOf({
            tlsLifetime: pulumi.output("1.5h"),
            tlsKeyAlgorithm: pulumi.output("ECDSA-384"),
        });
        const { duration, renewBefore, privateKey } = specs["etcd-tls"];
        assert.deepEqual([duration, renewBefore, privateKey.size], ["1h30m0s", "30m0s", 384]);
    });

    for (const [from, tls] of [
        ["generated", "cert-manager"],
        ["cert-manager", "generated"],
    ] as const) {
        it(`last at most a year in a migration from ${from} to ${tls}`, async () => {
            const migrating: EtcdClusterArgs = { tls, tlsCaGenerations: [2], tlsMigration: { stage: "prepare", from } };
            const name = tls === "cert-manager" ? "etcd-tls-2" : "etcd-tls";
            assert.deepEqual(await specsOf({ ...migrating, tlsLifetime: "4y" }), await specsOf(migrating));
            assert.equal((await specsOf({ ...migrating, tlsLifetime: "90d" }))[name].duration, "2160h0m0s");
        });
    }

    it("are awaited by a new rollout when either setting changes", async () => {
        const requested = async (args: EtcdClusterArgs): Promise<unknown> => {
            const [, registered] = await registerCluster({ ...BASE, ...args });
            const job = registered.find(({ name, type }) => name === "etcd-rollout" && type.endsWith(":Job"))!;
            const { env } = (job.inputs as any).spec.template.spec.containers[0];
            return env.find(({ name }: any) => name === "CERTIFICATE_SETTINGS")?.value;
        };
        assert.equal(await requested({}), undefined);
        assert.equal(await requested({ tls: "generated", tlsLifetime: "48h" }), undefined);
        assert.equal(await requested({ tlsLifetime: "48h" }), "48h");
        assert.equal(await requested({ tlsKeyAlgorithm: "RSA-2048" }), "RSA-2048");
    });
});

describe("tlsKeyAlgorithm", () => {
    it("accepts the usual spellings", () => {
        const meanings = {
            "RSA-2048": ["rsa2048", "RSA 2048", "rsa"],
            "ECDSA-256": ["ecdsa", "P-256", "ECDSA_P256", "ec-256"],
            "ECDSA-384": ["ecdsa-p384"],
        };
        for (const [meaning, spellings] of Object.entries(meanings)) {
            for (const given of spellings) {
                assert.equal(normalized({ tlsKeyAlgorithm: given as never }).tlsKeyAlgorithm, meaning, given);
            }
        }
    });

    it("is refused where it would have no effect", () => {
        assert.throws(() => validated({ tlsKeyAlgorithm: "RSA-2048" }), /tlsKeyAlgorithm.*requires tls cert-manager/);
    });

    it("is refused if no cipher suite works with the key", () => {
        const withSuites = (suites: string) =>
            validated({ ...BASE, tlsKeyAlgorithm: "RSA-2048", etcdFlags: { "cipher-suites": suites } });
        const ecdsa = "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384";
        assert.throws(() => withSuites(ecdsa), /First add TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384/);
        withSuites(`${ecdsa},TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384`);
    });
});

describe("tlsLifetime", () => {
    it("is refused where the program issues no certificate", () => {
        assert.throws(() => validated({ tls: "off", tlsLifetime: "48h" }), /requires tls generated or cert-manager/);
    });

    it("causes a warning before a migration by config keys carries it over", () => {
        const last: EtcdClusterArgs = {
            ...BASE,
            tlsCaGenerations: [2],
            tlsMigration: { stage: "switch", from: "generated" },
        };
        assert.match(warned({ ...last, tlsLifetime: "2y" }), /unset tlsLifetime in the same update/);
        assert.doesNotMatch(warned(last), /tlsLifetime/);
    });

    it("causes a warning if the members would get the renewed default CA too late", () => {
        assert.match(warned({ ...BASE, tlsLifetime: "4y" }), /Set it to 825d or less/);
        assert.equal(warned({ ...BASE, tlsLifetime: "825d" }), "");
        assert.equal(warned({ ...BASE, tlsLifetime: "4y", tlsIssuer: "company" }), "");
    });
});
