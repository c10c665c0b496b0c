// TLS with a certificate from cert-manager. cert-manager itself does not run: the API server validates the objects
// against its CRDs, and the test simulates the controller.
import assert from "node:assert/strict";
import * as fc from "fast-check";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import type { EtcdClusterArgs } from "../../../components";
import {
    caCertificate,
    caIssuer,
    clientCertificate,
    memberCertificate,
    selfSignedIssuer,
} from "../../../components/etcd-cluster/resources/tls/cert-manager";
import { problemsOf } from "../../../components/etcd-cluster/settings/validation/validate";
import { plausibleArgs, SEED } from "../../support/unit/arbitrary-args";
import { installDefinitions, SimulatedCertManager, removeDefinitions } from "../../support/e2e/cert-manager";
import { servedTo } from "../../support/certificates";
import { kubectlWith } from "../../support/e2e/kubectl";
import { changed, EtcdStack, type Outcome } from "../../support/e2e/stack";
import { etcdctlWith, healthy, tableOf, writable } from "../../support/e2e/members-table";
import { TestCa } from "../../support/shell/tls";
import { waitFor } from "../../support/shell/wait";
import { optionsOf } from "../../support/unit/options";

const NAME = "infra-etcd-cluster";

/** Submits the objects in a server-side dry run that rejects unknown fields. */
const tried = (items: object[]) =>
    kubectlWith(
        JSON.stringify({ apiVersion: "v1", kind: "List", items }),
        ...["create", "--dry-run=server", "--validate=strict", "-o", "name", "-f", "-"],
    );

const objectsOf = (args: EtcdClusterArgs) => {
    const options = optionsOf({ ...args, namespace: "default", tls: "cert-manager" });
    const ofCluster = [selfSignedIssuer, caCertificate, caIssuer, memberCertificate].map((make) => make(options));
    // Only the default namespace exists.
    const applications = options.clients.map((each) =>
        clientCertificate(options, each, "default", `${each.name}-1a2b3c4d`),
    );
    return [...ofCluster, ...applications];
};

/** The deleted resources, in the order in which Pulumi deleted them. */
const deleted = ({ steps }: Outcome) =>
    steps.filter(({ op }) => op === "delete").map(({ type, name }) => `${type.split(":").pop()} ${name}`);

describe("TLS with cert-manager", () => {
    beforeEach(removeDefinitions);
    after(removeDefinitions);

    it("creates objects that are valid under cert-manager's CRDs", async () => {
        await installDefinitions();
        const issued = plausibleArgs.map((args) => ({ ...args, tls: "cert-manager" as const, tlsSecret: undefined }));
        const fine = issued.filter((args) => problemsOf(args).length === 0);
        const samples: EtcdClusterArgs[] = [
            {},
            { tlsIssuer: "ClusterIssuer/company", clients: { orders: { admin: true } } },
            { tlsIssuer: "StepClusterIssuer.certmanager.step.sm/company", externalHost: "n.example" },
            { externalHost: "2001:db8::1", name: "x".repeat(52) },
            ...(await fc.sample(fine, { numRuns: 40, seed: SEED })),
        ];
        const objects = samples.flatMap(objectsOf);
        assert.equal((await tried(objects)).split("\n").length, objects.length);

        const [, ca] = objectsOf({});
        for (const [spoilt, why] of [
            [{ usages: ["server_auth"] }, /usages/],
            [{ privateKey: { algorithm: "ecdsa" } }, /algorithm/],
            [{ privateKey: { encoding: "SEC1" } }, /encoding/],
            [{ isCa: true }, /unknown field "(spec\.)?isCa"/],
            [{ secretName: undefined }, /secretName/],
            [{ issuerRef: { kind: "Issuer" } }, /issuerRef(\.name|\): missing required field "name")/],
        ] as const) {
            await assert.rejects(tried([{ ...ca, spec: { ...ca!.spec, ...spoilt } }]), why);
        }
    });

    it("fails with one error without cert-manager, bootstraps once the Secret exists, and picks up a renewal", async () => {
        const directory = fs.mkdtempSync(path.join(os.tmpdir(), "etcd-issued-"));
        const file = path.join(directory, "ca.crt");
        try {
            await EtcdStack.with({ replicas: 2, tls: "cert-manager" }, async (stack) => {
                const get = (what: string) => stack.kubectl("get", what, "--ignore-not-found", "-o", "name");
                // A preview cannot fail on this, because the same update might install the CRDs.
                assert.ok((await stack.preview()).ok);
                const without = await stack.up();
                assert.ok(!without.ok);
                assert.match(without.text, /nothing was created: [^]*certificates.cert-manager.io does not exist/);
                assert.equal(await get("statefulset,job,service"), "");

                await installDefinitions();
                const ca = await TestCa.make();
                const simulated = new SimulatedCertManager(stack.namespace, ca);
                await simulated.during(stack.upped());
                assert.deepEqual([...simulated.answered].sort(), [
                    `Certificate ${NAME}-ca`,
                    `Certificate ${NAME}-tls`,
                    `Issuer ${NAME}-ca`,
                    `Issuer ${NAME}-self-signed`,
                ]);

                const outputs = await stack.outputs();
                assert.equal(outputs.caCert, "");
                // Read the CA from the Secret, as the manual describes.
                const encoded = await stack.kubectl(
                    ...["get", "secret", `${NAME}-tls`, "-o", "jsonpath={.data.ca\\.crt}"],
                );
                fs.writeFileSync(file, Buffer.from(encoded, "base64"));
                const etcdctl = etcdctlWith(String(outputs.rootPassword));
                const table = () => tableOf(stack);
                const pods = () =>
                    stack.kubectl(
                        ...["get", "pods", "-l", `app=etcd,k8s-app=${NAME}`, "-o"],
                        "jsonpath={range .items[*]}{.metadata.uid} {.status.containerStatuses[0].restartCount} {end}",
                    );
                const endpoints = outputs.endpoints as string[];
                for (const url of [String(outputs.endpoint), ...endpoints]) {
                    await writable(etcdctl, url, file);
                    assert.notEqual((await etcdctl(url, "put", "greeting", "hello")).status, 0, "no CA");
                }
                await healthy(2, table);
                assert.deepEqual(changed(await stack.upped()), {});

                const [before, first] = [await pods(), await servedTo(ca.pem, endpoints[1]!)];
                await simulated.renew(`${NAME}-tls`);
                for (const url of endpoints) {
                    // The kubelet takes a minute or two to update a mounted Secret.
                    const renewed = async () => (await servedTo(ca.pem, url)) !== first;
                    await waitFor(`the new certificate of ${url}`, renewed, { limit: 240, interval: 1000 });
                }
                await healthy(2, table);
                assert.equal(await pods(), before);

                for (const [settings, refusal] of [
                    [{ tls: "generated" }, /tls cannot be changed from cert-manager to generated in one step/],
                    [{ tls: "cert-manager", tlsIssuer: "mine" }, /tls cannot be changed .*\/mine\) in one step/],
                ] as const) {
                    await stack.configure(settings);
                    const refused = await stack.preview();
                    assert.ok(!refused.ok);
                    assert.match(refused.text, refusal);
                }

                const destroyed = await stack.destroy();
                assert.ok(destroyed.ok, destroyed.text);
                const order = deleted(destroyed).filter((each) =>
                    / (etcd|etcd-tls|etcd-ca|etcd-self-signed)$/.test(each),
                );
                assert.deepEqual(
                    order.filter((each) => /^(StatefulSet|Certificate|Issuer) /.test(each)),
                    [
                        "StatefulSet etcd",
                        "Certificate etcd-tls",
                        "Issuer etcd-ca",
                        "Certificate etcd-ca",
                        "Issuer etcd-self-signed",
                    ],
                );
                // The Secret belongs to cert-manager, so it stays.
                const left = await get("secret,issuers.cert-manager.io,certificates.cert-manager.io");
                assert.equal(left, `secret/${NAME}-tls`);
            });
        } finally {
            fs.rmSync(directory, { recursive: true, force: true });
        }
    });
});
