/**
 * Addresses inside a cluster's network namespaces. No other cluster and nothing on the host can see them. The first node lives
 * in the namespace of the control plane; each further one has a namespace of its own, a link to the first one's bridge, and
 * routes to the pods of the others.
 */

/** With `LOCAL_CLUSTER_IPV6=yes` nodes, pods and Services have IPv6 addresses and no others. */
export const IPV6 = process.env.LOCAL_CLUSTER_IPV6 === "yes";

/** The address of that node, from 1 on. */
const nodeAddress = (number: number) => (IPV6 ? `fd30::${number}` : `172.30.0.${number}`);
export const NODE_ADDRESS = nodeAddress(1);
/** How many bits all nodes' addresses have in common. */
export const NODE_PREFIX = IPV6 ? 64 : 24;
export const CLUSTER_SUBNET = IPV6 ? "fd44::/48" : "10.244.0.0/16";
export const SERVICE_SUBNET = IPV6 ? "fd96::/112" : "10.96.0.0/16";
/** The API server's Service is the first address of the subnet, by Kubernetes' own rule. */
export const KUBERNETES_SERVICE = IPV6 ? "fd96::1" : "10.96.0.1";
export const DNS_SERVICE = IPV6 ? "fd96::a" : "10.96.0.10";
export const EVERYWHERE = IPV6 ? "::/0" : "0.0.0.0/0";
export const CLUSTER_DOMAIN = "cluster.local";
export const API_SERVER = `https://${IPV6 ? `[${NODE_ADDRESS}]` : NODE_ADDRESS}:6443`;

/** As many nodes as have credentials. */
export const MAX_NODES = 3;

export interface Node {
    name: string;
    address: string;
    podSubnet: string;
    /** Whether it has a network namespace of its own, named like it. */
    own: boolean;
}

/** The first `count` nodes. */
export function nodesOf(count: number): Node[] {
    return Array.from({ length: count }, (_, index) => ({
        name: `node-${index + 1}`,
        address: nodeAddress(index + 1),
        podSubnet: IPV6 ? `fd44:0:0:${index}::/64` : `10.244.${index}.0/24`,
        own: index > 0,
    }));
}
