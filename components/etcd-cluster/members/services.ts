/** The Services: one gives each member its name, another is where clients connect; for those outside there may be one for each member. */
import type * as k8s from "@pulumi/kubernetes";

import type { ClientServiceType } from "../args";
import { CLIENT_PORT, labelsOf, memberServiceName, namesOf, PEER_PORT } from "../names";
import type { EtcdOptions } from "../config/options";
import { ofOrdinal, type MemberServices } from "../config/settings/member-service-options";
import { metadata } from "../shared/metadata";

/** Headless; members must find each other before any of them is Ready, so unready addresses are published. */
export function headlessService(options: EtcdOptions): k8s.core.v1.ServiceArgs {
    return {
        metadata: metadata(options, namesOf(options.name).headlessService),
        spec: {
            clusterIP: "None",
            publishNotReadyAddresses: true,
            selector: labelsOf(options.name),
            ports: [
                { name: "client", port: CLIENT_PORT, targetPort: "client" },
                { name: "peer", port: PEER_PORT, targetPort: "peer" },
            ],
        },
    };
}

/**
 * What the plugin waits for. By default that is pods behind the Service, for ten minutes, and so `pulumi up` would go on for as long after
 * the rollout, which waits for the same pods, has said why there are none.
 */
const awaited = (type: ClientServiceType): Record<string, string> =>
    type === "LoadBalancer"
        ? { "pulumi.com/waitFor": "jsonpath={.status.loadBalancer.ingress}" }
        : { "pulumi.com/skipAwait": "true" };

const clientPort = (nodePort?: number) => ({
    name: "client",
    port: CLIENT_PORT,
    targetPort: "client",
    ...(nodePort !== undefined && { nodePort }),
});

/** Balanced over Ready members: those that are voters, in sync, and proved that auth is on. */
export function clientService(options: EtcdOptions): k8s.core.v1.ServiceArgs {
    const type = options.clientServiceType;
    return {
        metadata: {
            ...metadata(options, namesOf(options.name).clientService),
            annotations: { ...awaited(type), ...options.serviceAnnotations },
        },
        spec: {
            type,
            ...balancer(options, type),
            selector: labelsOf(options.name),
            ports: [clientPort(options.nodePort)],
        },
    };
}

/** One member, while it is Ready: a client that balances by itself takes another one otherwise. */
export function memberService(
    options: EtcdOptions,
    { type, annotations }: MemberServices,
    ordinal: number,
): k8s.core.v1.ServiceArgs {
    const own = Object.entries(annotations).map(([name, text]) => [name, ofOrdinal(text, ordinal)]);
    return {
        metadata: {
            ...metadata(options, memberServiceName(options.name, ordinal)),
            annotations: { ...awaited(type), ...Object.fromEntries(own) },
        },
        spec: {
            type,
            ...balancer(options, type),
            selector: { ...labelsOf(options.name), "statefulset.kubernetes.io/pod-name": `${options.name}-${ordinal}` },
            ports: [clientPort()],
        },
    };
}

/** Who makes the balancer, and whom it lets in. */
function balancer({ loadBalancerClass, loadBalancerSourceRanges }: EtcdOptions, type: ClientServiceType) {
    return {
        ...(type === "LoadBalancer" && loadBalancerClass !== undefined && { loadBalancerClass }),
        ...(type === "LoadBalancer" && loadBalancerSourceRanges.length > 0 && { loadBalancerSourceRanges }),
    };
}
