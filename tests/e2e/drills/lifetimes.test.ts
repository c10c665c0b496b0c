// Certificates that last hours instead of years. The state is edited to let time pass, because the provider's unit is an hour.
import assert from "node:assert/strict";
import { X509Certificate } from "crypto";

import { endingTomorrow } from "../../support/certificates";
import { cliOk } from "../../support/e2e/cli";
import { EtcdStack } from "../../support/e2e/stack";

const [HOUR, DAY] = [3_600_000, 86_400_000];

async function endOf(stack: EtcdStack, secret: string, file = "tls"): Promise<number> {
    const text = await stack.kubectl(
        "get",
        "secret",
        `${stack.name}-${secret}`,
        "-o",
        `jsonpath={.data.${file}\\.crt}`,
    );
    return Date.parse(new X509Certificate(atob(text)).validTo);
}

async function firstToExpire(stack: EtcdStack): Promise<[string, number]> {
    const { certificate, certificateEnds } = JSON.parse(await cliOk(stack, "status -o json"));
    return [certificate, Math.floor(Date.parse(certificateEnds) / 1000) * 1000];
}

/** Moves the end of the members' certificate to that many hours from now. */
async function ageMembers(stack: EtcdStack, hours: number): Promise<void> {
    const state = JSON.parse(await stack.exported());
    const { outputs } = state.deployment.resources.find(({ urn }: { urn: string }) =>
        /LocallySignedCert::etcd-tls$/.test(urn),
    );
    outputs.validityEndTime = new Date(Date.now() + hours * HOUR).toISOString();
    await stack.imported(JSON.stringify(state));
}

describe("generated certificates", () => {
    it("last four years in a new stack, and the one that expires first is reported", () =>
        EtcdStack.with({ replicas: 1 }, async (stack) => {
            await stack.upped();
            assert.equal(Math.round(((await endOf(stack, "tls")) - Date.now()) / DAY), 1461);

            await stack.configure({ tlsLifetime: "10 days" });
            await stack.upped();
            await stack.configureAll({ clients: { orders: { admin: true } } });
            await stack.upped();
            const ofClient = await endOf(stack, "client-orders");
            await ageMembers(stack, 100);
            await stack.upped();
            assert.ok((await endOf(stack, "tls")) > ofClient);
            // The pods may still have the members' previous certificate.
            await stack.kubectl("delete", "pod", `${stack.name}-0`);
            await stack.kubectl("wait", "--for=condition=Ready", `pod/${stack.name}-0`, "--timeout=180s");
            assert.deepEqual(await firstToExpire(stack), ["the certificate of client orders", ofClient]);
            assert.match(await cliOk(stack, "doctor"), /is healthy|serves, but/, "pulumi up would not renew it yet");

            await stack.configure({ tlsLifetime: "5y" });
            await stack.upped();
            const ofFirstCa = await endOf(stack, "tls", "ca");
            await stack.imported(endingTomorrow(await stack.exported(), "SelfSignedCert"));
            await stack.upped();
            assert.ok((await endOf(stack, "tls", "ca")) > ofFirstCa);
            const published = await stack.kubectl(
                "get",
                "configmap",
                `${stack.name}-certificates`,
                "-o",
                "jsonpath={.data.expiries}",
            );
            assert.equal(
                Math.floor(Date.parse(JSON.parse(published)["the previous copy of the CA"]) / 1000) * 1000,
                ofFirstCa,
            );
        }));
});
