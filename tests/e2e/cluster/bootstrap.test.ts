// The first `pulumi up` yields one cluster of voters, with auth on and no restarts. Other tests check that at their own
// sizes; this file covers the largest size and the cases that need existing objects.
import assert from "node:assert/strict";

import { EtcdView } from "../../support/e2e/etcd";
import { kubectlWith } from "../../support/e2e/kubectl";
import { assertReadable } from "../../support/e2e/readable";
import { EtcdStack } from "../../support/e2e/stack";
import { firstUp } from "../../support/e2e/first-up";
import { call, login, put } from "../../support/shell/client";
import { TestCa } from "../../support/shell/tls";
import { onSharedStack } from "../../support/e2e/shared-stack";
import { withVolumes } from "../../support/e2e/static-volumes";
import { trust } from "../../support/trust";

const HOST = "172.30.0.1";

describe("bootstrap", () => {
    it("creates a cluster of 5 in one update, scales it to 3, and keeps its objects readable", () =>
        onSharedStack(assertReadable));

    it("uses existing volumes by label and a supplied certificate, and is reachable from outside", async () => {
        const labels = { "k8s.cloud/storage-type": "ceph-rbd" };
        const volumes = [0, 1].map((n) => `made-beforehand-${process.pid}-${n}`);
        const settings = {
            replicas: volumes.length,
            storageClass: "manual",
            storageSelector: labels,
            clientServiceType: "NodePort",
            nodePort: 32379,
            externalHost: HOST,
            memberServices: { type: "NodePort" },
            tls: "secret",
        };
        await withVolumes(volumes, labels, () =>
            EtcdStack.with(settings, async (stack) => {
                await stack.configure({ tlsSecret: await secretFor(stack) });
                await firstUp(stack, volumes.length);
                const claimed = await stack.kubectl("get", "pvc", "-o", "jsonpath={.items[*].spec.volumeName}");
                assert.deepEqual(claimed.split(" ").sort(), volumes);
                const { externalEndpoint } = await stack.outputs();
                assert.equal(externalEndpoint, `https://${HOST}:32379`);
                await assert.rejects(put(String(externalEndpoint), "a", "b"), /user name is empty/);
                await assertEachReached(stack);
            }),
        );
    });
});

/** Asserts that each external URL reaches the member with that ordinal. */
async function assertEachReached(stack: EtcdStack): Promise<void> {
    const { externalEndpoints: urls, rootPassword } = await stack.outputs();
    assert.ok((urls as string[]).every((url) => url.startsWith(`https://${HOST}:`)));
    assert.equal(new Set(urls as string[]).size, 2);
    const members = await (await EtcdView.of(stack)).members();
    for (const [ordinal, url] of (urls as string[]).entries()) {
        const status = await call(url, "maintenance/status", {}, await login(url, String(rootPassword)));
        const { member_id: id } = status.header as { member_id: string };
        assert.equal(members.find((each) => each.id === id)?.name, `${stack.name}-${ordinal}`);
    }
}

/**
 * Creates a Secret with a certificate as docs/tls-and-secrets.md specifies, and trusts its CA. Returns the Secret's
 * name.
 */
async function secretFor({ namespace, name }: EtcdStack): Promise<string> {
    const ca = await TestCa.make();
    const service = `${name}.${namespace}.svc`;
    const domain = "cluster.local";
    const files = await ca.sign({
        commonName: "etcd of our own",
        dnsNames: [
            service,
            `*.${service}.${domain}`,
            `${service}.${domain}`,
            `${name}-client.${namespace}.svc.${domain}`,
        ],
        ipAddresses: [HOST],
    });
    trust(`${namespace}/${name}`, ca.pem);
    const secret = { apiVersion: "v1", kind: "Secret", metadata: { name: "own-tls", namespace }, stringData: files };
    await kubectlWith(JSON.stringify(secret), "apply", "-f", "-");
    return "own-tls";
}
