// Generated certificates, from the first `up` to their renewal. A real Kubernetes mounts them and provides the
// addresses and names that etcd checks for its peers.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { endingTomorrow, servedTo } from "../../support/certificates";
import { changed } from "../../support/e2e/stack";
import { etcdctlWith, healthy, tableOf, writable } from "../../support/e2e/members-table";
import { waitFor } from "../../support/shell/wait";
import { onSharedStack } from "../../support/e2e/shared-stack";

describe("TLS", () => {
    it("secures clients and peers with generated certificates, which are renewed without a restart", async () => {
        const directory = fs.mkdtempSync(path.join(os.tmpdir(), "etcd-tls-"));
        const file = path.join(directory, "ca.crt");
        try {
            await onSharedStack(async (stack) => {
                const outputs = await stack.outputs();
                const [endpoint, ca] = [String(outputs.endpoint), String(outputs.caCert)];
                const endpoints = outputs.endpoints as string[];
                fs.writeFileSync(file, ca);
                const etcdctl = etcdctlWith(String(outputs.rootPassword));
                const table = () => tableOf(stack);
                const pods = () =>
                    stack.kubectl(
                        ...["get", "pods", "-l", `app=etcd,k8s-app=${stack.name}`, "-o"],
                        "jsonpath={range .items[*]}{.metadata.uid} {.status.containerStatuses[0].restartCount} {end}",
                    );

                await healthy(3, table);
                for (const url of [endpoint, ...endpoints]) {
                    assert.match(url, /^https:/);
                    await writable(etcdctl, url, file);
                }
                const { name, namespace } = stack;
                for (const short of [
                    name,
                    `${name}.${namespace}`,
                    `${name}-1.${name}`,
                    `${name}-1.${name}.${namespace}`,
                ]) {
                    await servedTo(ca, endpoint, short);
                }
                assert.notEqual((await etcdctl(endpoint, "get", "greeting")).status, 0, "no CA");
                const plain = endpoint.replace("https:", "http:");
                assert.notEqual((await etcdctl(plain, "get", "greeting")).status, 0, "no TLS");

                const before = await pods();
                const first = await servedTo(ca, endpoints[1]!);
                await stack.imported(endingTomorrow(await stack.exported()));
                const renewal = await stack.upped();
                // The certificate, its Secret, and the ConfigMap with the expiry dates.
                assert.equal(changed(renewal).replace, 3, renewal.text);
                assert.equal((await stack.outputs()).caCert, ca);
                for (const url of endpoints) {
                    // The kubelet takes a minute or two to update a mounted Secret.
                    const renewed = async () => (await servedTo(ca, url)) !== first;
                    await waitFor(`the new certificate of ${url}`, renewed, { limit: 240, interval: 1000 });
                }
                await healthy(3, table);
                assert.equal(await pods(), before);
                assert.deepEqual(changed(await stack.upped()), {});
            });
        } finally {
            fs.rmSync(directory, { recursive: true, force: true });
        }
    });
});
