/**
 * The NetworkPolicies, which take effect only if the cluster's network plugin enforces them. Members accept connections
 * from each other, from the Jobs, and from clients in all or selected namespaces. Probes run inside the pod and are not
 * affected. Egress has a separate, optional policy, because DNS and the API server differ between clusters.
 */
import * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import {
    backupLabelsOf,
    CLIENT_PORT,
    defragmentationLabelsOf,
    labelsOf,
    METRICS_PORT,
    namesOf,
    PEER_PORT,
    podLabelsOf,
    rolloutLabelsOf,
} from "../../names";
import { resolved, type Options, type OptionsIn } from "../../settings/options";
import type { Context } from "../shared/context";
import { metadata } from "../shared/metadata";
import { addressPeers, ingressRule, namespacePeers, portsOf } from "../shared/network-policy";

/** A policy may see the DNS pod's port instead of the Service's. OpenShift's DNS pods listen on 5353. */
const DNS_PORTS = [53, 5353];
/** The API server is usually not a pod. Its Service and many clouds use port 443; the server itself uses 6443. */
const API_SERVER_PORTS = [443, 6443];

export function networkPolicy(options: Options): k8s.networking.v1.NetworkPolicyArgs {
    const { name } = options;
    return {
        metadata: metadata(options, namesOf(name).networkPolicy),
        spec: {
            podSelector: { matchLabels: labelsOf(name) },
            policyTypes: ["Ingress"],
            ingress: resolved(options, INGRESS_KEYS, ingressRules),
        },
    };
}

const INGRESS_KEYS = ["clientNamespaces", "clientCidrs", "monitoringNamespace", "joinExisting"] as const;

function ingressRules(
    options: OptionsIn<typeof INGRESS_KEYS>,
): k8s.types.input.networking.v1.NetworkPolicyIngressRule[] {
    const { name, clientNamespaces, clientCidrs, monitoringNamespace } = options;
    const members = [{ podSelector: { matchLabels: labelsOf(name) } }];
    const rollout = [{ podSelector: { matchLabels: rolloutLabelsOf(name) } }];
    const backups = [{ podSelector: { matchLabels: backupLabelsOf(name) } }];
    const defragmentation = [{ podSelector: { matchLabels: defragmentationLabelsOf(name) } }];
    return [
        ingressRule(members, CLIENT_PORT, PEER_PORT, METRICS_PORT),
        ingressRule(rollout, CLIENT_PORT, METRICS_PORT),
        // The members of the cluster that is being joined can run anywhere.
        ...(options.joinExisting.length > 0 ? [ingressRule([], PEER_PORT)] : []),
        // A stack without backups can still restore a file.
        ingressRule(backups, CLIENT_PORT, METRICS_PORT),
        ...(options.defragmentation === "off" ? [] : [ingressRule(defragmentation, CLIENT_PORT, METRICS_PORT)]),
        // An empty list admits clients from everywhere.
        ingressRule([...namespacePeers(clientNamespaces), ...addressPeers(clientCidrs)], CLIENT_PORT),
        ...(monitoringNamespace ? [ingressRule(namespacePeers([monitoringNamespace]), METRICS_PORT)] : []),
    ];
}

/** The policy for `egress: restricted`. DNS is allowed by port, because its location differs between clusters. */
export function egressPolicy(options: Options): k8s.networking.v1.NetworkPolicyArgs {
    const { name } = options;
    return {
        metadata: metadata(options, namesOf(name).egressPolicy),
        spec: {
            podSelector: { matchLabels: podLabelsOf(name) },
            policyTypes: ["Egress"],
            egress: [
                { ports: [...portsOf("UDP", DNS_PORTS), ...portsOf("TCP", DNS_PORTS)] },
                resolved(options, ["apiServerCidrs"], ({ apiServerCidrs }) =>
                    apiServerCidrs.length > 0
                        ? { to: addressPeers(apiServerCidrs), ports: [{ protocol: "TCP" }] }
                        : { ports: portsOf("TCP", API_SERVER_PORTS) },
                ),
                {
                    to: [{ podSelector: { matchLabels: labelsOf(name) } }],
                    ports: portsOf("TCP", [CLIENT_PORT, PEER_PORT, METRICS_PORT]),
                },
            ],
        },
    };
}

export function registerNetworkPolicies({ name, options, parent }: Context): pulumi.Resource[] {
    const policies = [new k8s.networking.v1.NetworkPolicy(name, networkPolicy(options), { parent })];
    if (options.egress === "restricted") {
        policies.push(new k8s.networking.v1.NetworkPolicy(`${name}-egress`, egressPolicy(options), { parent }));
    }
    return policies;
}
