/* eslint-disable @typescript-eslint/no-explicit-any -- plain objects, read at any depth */
// What each stage of a TLS migration registers: the members' Secrets and variables, the outputs, and the checks before it.
import assert from "node:assert/strict";

import * as pulumi from "@pulumi/pulumi";

import type { EtcdClusterArgs } from "../../../components";
import { registerCluster, variablesOf } from "../../support/unit/component";
import { valueOf, type Registered } from "../../support/unit/mocks";

const NAME = "infra-etcd-cluster";

const register = async (args: EtcdClusterArgs) => (await registerCluster(args))[1];
const find = (registered: Registered[], kind: string, name: string): (Registered & { inputs: any }) | undefined =>
    registered.find((each) => each.type.endsWith(`:${kind}`) && each.name === name);

/** The TLS volumes of a workload, by name. */
const secretsOf = ({ inputs }: { inputs: any }) =>
    Object.fromEntries(
        inputs.spec.template.spec.volumes
            .filter(({ name }: any) => name.endsWith("tls"))
            .map(({ name, secret }: any) => [name, `${secret.secretName}${secret.optional ? " if present" : ""}`]),
    );

/** Asserts that the members and the rollout have exactly these TLS variables and Secrets. */
function assertPods(registered: Registered[], variables: object, secrets: object): void {
    for (const [kind, name] of [
        ["StatefulSet", "etcd"],
        ["Job", "etcd-rollout"],
    ] as const) {
        const workload = find(registered, kind, name)!;
        const env = Object.entries(variablesOf([workload], kind)).filter(([key]) => /^TLS_|^PLAIN_|SCHEME/.test(key));
        assert.deepEqual(Object.fromEntries(env), { TLS_DIR: "/secrets/tls", ...variables }, kind);
        assert.deepEqual(secretsOf(workload), secrets, kind);
    }
}

describe("a TLS migration from off", () => {
    for (const [stage, scheme] of [
        ["prepare", "http"],
        ["switch", "https"],
    ] as const) {
        it(`mounts the certificate, keeps HTTP and advertises ${scheme} at ${stage}`, async () => {
            const [cluster, registered] = await registerCluster({ tlsMigration: { stage, from: "off" } });
            assertPods(registered, { PLAIN_CLIENTS: "yes", URL_SCHEME: scheme }, { tls: `${NAME}-tls` });
            assert.equal(new URL(await valueOf(cluster.endpoint)).protocol, `${scheme}:`);
            assert.equal(find(registered, "Job", "etcd-tls-check"), undefined);
        });
    }

    it("ends with HTTPS only", async () => {
        assertPods(await register({}), {}, { tls: `${NAME}-tls` });
    });
});

describe("a TLS migration between two sources", () => {
    const BOTH = { TLS_OTHER_DIR: "/secrets/other-tls" };
    const toSecret = (stage: "prepare" | "switch"): EtcdClusterArgs => ({
        tls: "secret",
        tlsSecret: "mine",
        tlsMigration: { stage, from: "generated", generation: 2 },
    });

    it("presents the old certificate at prepare and the new one at switch, and mounts both", async () => {
        assertPods(await register(toSecret("prepare")), BOTH, { tls: `${NAME}-tls-2`, "other-tls": "mine" });
        assertPods(await register(toSecret("switch")), BOTH, { tls: "mine", "other-tls": `${NAME}-tls-2` });
    });

    it("checks the new Secret before the StatefulSet refers to it", async () => {
        const registered = await register(toSecret("prepare"));
        const check = find(registered, "Job", "etcd-tls-check")!;
        assert.deepEqual(secretsOf(check), { tls: "mine if present" });
        assert.equal(check.inputs.spec.template.spec.automountServiceAccountToken, false);
        assert.ok(find(registered, "StatefulSet", "etcd")!.options.dependsOn.includes("etcd-tls-check"));
    });

    it("leaves a generated CA and certificate as they were", async () => {
        const generated = (registered: Registered[]) =>
            Object.fromEntries(
                registered
                    .filter(({ type, name }) => type.startsWith("tls:") || name === "etcd-tls-2")
                    .map(({ type, name, inputs }) => [`${type} ${name}`, inputs]),
            );
        const before = generated(await register({ tlsCaGenerations: [2] }));
        assert.ok("kubernetes:core/v1:Secret etcd-tls-2" in before);
        assert.deepEqual(generated(await register(toSecret("switch"))), before);
    });

    it("keeps the old issuer's Certificate beside the new one, and waits for the new one", async () => {
        const { spec } = find(await register({ tls: "cert-manager" }), "Certificate", "etcd-tls")!.inputs;
        for (const tlsIssuer of ["new", pulumi.output("new")]) {
            const tlsMigration = { stage: "prepare", from: "cert-manager" } as const;
            const registered = await register({ tls: "cert-manager", tlsIssuer, tlsCaGenerations: [2], tlsMigration });
            assert.deepEqual(find(registered, "Certificate", "etcd-tls")!.inputs.spec, spec);
            const added = find(registered, "Certificate", "etcd-tls-2")!.inputs;
            assert.deepEqual([added.spec.issuerRef.name, added.spec.secretName], ["new", `${NAME}-tls-2`]);
            assert.equal(added.metadata.annotations["pulumi.com/waitFor"], "condition=Ready");
            assertPods(registered, BOTH, { tls: `${NAME}-tls`, "other-tls": `${NAME}-tls-2` });
        }
    });
});
