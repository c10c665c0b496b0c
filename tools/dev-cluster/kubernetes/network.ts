/**
 * The addresses inside a cluster's network namespaces. They are invisible to the host and to other clusters. The first
 * node shares the control plane's namespace. Each additional node has its own, with a link to the first node's bridge
 * and routes to the other nodes' pods.
 */

/** With `LOCAL_CLUSTER_IPV6=yes`, nodes, pods and Services have only IPv6 addresses. */
export const IPV6 = process.env.LOCAL_CLUSTER_IPV6 === "yes";

/** The address of a node. Numbers start at 1. */
const nodeAddress = (number: number) => (IPV6 ? `fd30::${number}` : `172.30.0.${number}`);
export const NODE_ADDRESS = nodeAddress(1);
/** The prefix length of the node network. */
export const NODE_PREFIX = IPV6 ? 64 : 24;
export const CLUSTER_SUBNET = IPV6 ? "fd44::/48" : "10.244.0.0/16";
export const SERVICE_SUBNET = IPV6 ? "fd96::/112" : "10.96.0.0/16";
/** Kubernetes gives the first address of the subnet to the API server's Service. */
export const KUBERNETES_SERVICE = IPV6 ? "fd96::1" : "10.96.0.1";
export const DNS_SERVICE = IPV6 ? "fd96::a" : "10.96.0.10";
export const DEFAULT_ROUTE = IPV6 ? "::/0" : "0.0.0.0/0";
export const CLUSTER_DOMAIN = "cluster.local";
export const API_SERVER = `https://${IPV6 ? `[${NODE_ADDRESS}]` : NODE_ADDRESS}:6443`;

/** pki.ts creates credentials for this many nodes. */
export const MAX_NODES = 3;

export interface Node {
    name: string;
    address: string;
    podSubnet: string;
    /** Whether the node has its own network namespace, which is named after it. */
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
