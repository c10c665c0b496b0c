/** The objects that every local cluster has: the DNS Service and the default StorageClass. */
import * as path from "path";

import { must } from "../../support/run";
import type { Context } from "./daemons";
import { DNS_SERVICE, IPV6, NODE_ADDRESS } from "./network";

/** The provisioner name of tools/toolchain/addons/volume-driver. */
export const PROVISIONER = "pulumi-etcd.local/loop";

const STORAGE_CLASS = {
    apiVersion: "storage.k8s.io/v1",
    kind: "StorageClass",
    metadata: { name: "local-path", annotations: { "storageclass.kubernetes.io/is-default-class": "true" } },
    provisioner: PROVISIONER,
    volumeBindingMode: "WaitForFirstConsumer",
    reclaimPolicy: "Delete",
    allowVolumeExpansion: true,
};

/**
 * Applies the objects. --force replaces an existing StorageClass that has another provisioner, and keeps its volumes.
 */
export async function installAddons({ home, tools, sandbox }: Context): Promise<void> {
    const list = { apiVersion: "v1", kind: "List", items: [...dns(), STORAGE_CLASS] };
    const kubectl = [...sandbox.enter, tools.kubectl!, "--kubeconfig", path.join(home, "kubeconfig")];
    await must([...kubectl, "apply", "--force", "-f", "-"], { input: JSON.stringify(list), timeout: 60_000 });
}

/** CoreDNS runs next to the kubelet, not in a pod, so its Service has no selector. */
function dns(): object[] {
    const metadata = { name: "kube-dns", namespace: "kube-system" };
    const ports = (["UDP", "TCP"] as const).map((protocol) => ({ name: protocol.toLowerCase(), port: 53, protocol }));
    return [
        { apiVersion: "v1", kind: "Service", metadata, spec: { clusterIP: DNS_SERVICE, ports } },
        {
            apiVersion: "discovery.k8s.io/v1",
            kind: "EndpointSlice",
            metadata: { ...metadata, labels: { "kubernetes.io/service-name": "kube-dns" } },
            addressType: IPV6 ? "IPv6" : "IPv4",
            endpoints: [{ addresses: [NODE_ADDRESS], conditions: { ready: true } }],
            ports,
        },
    ];
}
