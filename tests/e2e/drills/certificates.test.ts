// All members' certificates have expired and every pod restarts. There is no leader, so it looks like a lost quorum.
import { endingTomorrow } from "../../support/certificates";
import { EtcdStack } from "../../support/e2e/stack";
import { firstUp } from "../../support/e2e/first-up";
import { TestCa } from "../../support/shell/tls";
import { waitFor } from "../../support/shell/wait";

/** The CA's certificate and key, from a state that was exported with --show-secrets. */
function caIn(state: string): { pem: string; key: string } {
    const { deployment } = JSON.parse(state) as { deployment: { resources: { type: string; outputs: object }[] } };
    const { outputs } = deployment.resources.find(({ type }) => type.endsWith(":SelfSignedCert"))!;
    const { certPem, privateKeyPem } = outputs as { certPem: string; privateKeyPem: { plaintext: string } };
    return { pem: certPem, key: JSON.parse(privateKeyPem.plaintext) as string };
}

describe("members with an expired certificate", () => {
    it("recover with `pulumi up` alone, even after they have restarted", async () => {
        await EtcdStack.with({ replicas: 3 }, async (stack) => {
            const { view } = await firstUp(stack, 3);
            const { pem, key } = caIn(await stack.exported("--show-secrets"));
            const names = { commonName: "etcd", dnsNames: ["*.etcd"], ipAddresses: [] };
            const ended = await new TestCa(pem, key).sign({ ...names, hours: 0 });
            const data = Object.fromEntries(
                Object.entries(ended).map(([name, text]) => [name, Buffer.from(text).toString("base64")]),
            );
            await stack.kubectl("patch", "secret", `${stack.name}-tls`, "--type=merge", "-p", JSON.stringify({ data }));
            await stack.kubectl("delete", "pods", "-l", `app=etcd,k8s-app=${stack.name}`);
            const said = () =>
                stack.kubectl("exec", `${stack.name}-0`, "-c", "etcd", "--", "/toolbox/cat", "/state/status");
            await waitFor(
                "a member to name the cause",
                async () => /members refuse certificates .* nothing to recover/.test(await said()),
                { limit: 240, interval: 1000 },
            );
            await stack.imported(endingTomorrow(await stack.exported()));
            await stack.upped();
            await view.settled(3);
        });
    });
});
