import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

type Peer = k8s.types.input.networking.v1.NetworkPolicyPeer;

/** Kubernetes sets this label on every namespace, and it cannot be forged. */
export const namespacePeers = (names: pulumi.Input<string>[]): Peer[] =>
    names.map((name) => ({ namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": name } } }));

export const addressPeers = (cidrs: string[]): Peer[] => cidrs.map((cidr) => ({ ipBlock: { cidr } }));

export const portsOf = (protocol: "TCP" | "UDP", numbers: number[]) => numbers.map((port) => ({ protocol, port }));

/** A rule with an empty `from` admits every source. */
export function ingressRule(from: Peer[], ...ports: number[]): k8s.types.input.networking.v1.NetworkPolicyIngressRule {
    return { ...(from.length > 0 && { from }), ports: portsOf("TCP", ports) };
}
