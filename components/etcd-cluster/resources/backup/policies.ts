/** The NetworkPolicies of the backup pods. */
import type * as k8s from "@pulumi/kubernetes";

import { backupLabelsOf, METRICS_PORT, namesOf } from "../../names";
import { input, type Options } from "../../settings/options";
import { metadata } from "../shared/metadata";
import { addressPeers, ingressRule, namespacePeers, portsOf } from "../shared/network-policy";

const EKS_POD_IDENTITY = [{ to: addressPeers(["169.254.170.23/32", "fd00:ec2::23/128"]), ports: portsOf("TCP", [80]) }];

/** The first address is for Dataplane V2. On other clouds it holds the node's credentials, so only Google's store opens it. */
const GKE_METADATA_SERVER = [
    { to: addressPeers(["169.254.169.254/32"]), ports: portsOf("TCP", [80, 8080]) },
    { to: addressPeers(["169.254.169.252/32"]), ports: portsOf("TCP", [987, 988]) },
];

/**
 * With `egress: restricted`, lets the backup pods reach the agent on their node that hands out cloud credentials. Undefined if
 * no policy is needed. Azure's workload identity uses no agent.
 */
export function identityPolicy(options: Options): k8s.networking.v1.NetworkPolicyArgs | undefined {
    const stores = [options.layout.backup, options.layout.recoverStore].map((each) => each?.hasIdentity && each.store);
    const egress = [
        ...(stores.includes("s3") ? EKS_POD_IDENTITY : []),
        ...(stores.includes("gcs") ? GKE_METADATA_SERVER : []),
    ];
    if (options.egress !== "restricted" || egress.length === 0) {
        return undefined;
    }
    return {
        metadata: metadata(options, namesOf(options.name).backupIdentity),
        spec: { podSelector: { matchLabels: backupLabelsOf(options.name) }, policyTypes: ["Egress"], egress },
    };
}

/** Admits only the monitoring namespace to the pods with these labels. */
export function metricsPolicy(
    options: Options,
    name: string,
    matchLabels: Record<string, string>,
): k8s.networking.v1.NetworkPolicyArgs {
    const ingress = [ingressRule(namespacePeers([input(options, "monitoringNamespace")!]), METRICS_PORT)];
    return {
        metadata: metadata(options, name),
        spec: { podSelector: { matchLabels }, policyTypes: ["Ingress"], ingress },
    };
}
