/**
 * The Services: a headless one for member DNS names, one for clients, and optionally one per member. No two have the same selector,
 * because Gatekeeper's K8sUniqueServiceSelector refuses that, and so does AKS Automatic.
 */
import type * as k8s from "@pulumi/kubernetes";

import {
    CLIENT_PORT,
    labelsOf,
    MEMBER_LABEL,
    memberServiceName,
    METRICS_PORT,
    namesOf,
    PEER_PORT,
    podLabelsOf,
    podName,
} from "../../names";
import { withOrdinal } from "../../settings/formats/member-services";
import { resolved, type Options, type OptionsIn } from "../../settings/options";
import type { ClientServiceType, EtcdMemberServices } from "../../settings/types/network";
import type { Plain } from "../../util/unresolved";
import { annotationsOf, FORCED, metadata } from "../shared/metadata";

const MEMBER_PORTS = [
    { name: "client", port: CLIENT_PORT, targetPort: "client" },
    { name: "peer", port: PEER_PORT, targetPort: "peer" },
];

const podNameLabel = (name: string, ordinal: number): Record<string, string> => ({
    "statefulset.kubernetes.io/pod-name": podName(name, ordinal),
});

/** Publishes unready addresses, because members must find each other before any of them is Ready. */
export function headlessService(options: Options): k8s.core.v1.ServiceArgs {
    return {
        metadata: metadata(options, namesOf(options.name).headlessService),
        spec: {
            clusterIP: "None",
            publishNotReadyAddresses: true,
            selector: labelsOf(options.name),
            ports: MEMBER_PORTS,
        },
    };
}

/** With `stableAddresses`, this Service takes the place of the pod's record in the headless Service. */
export function stableService(options: Options, ordinal: number): k8s.core.v1.ServiceArgs {
    return {
        metadata: {
            ...metadata(options, podName(options.name, ordinal)),
            annotations: annotationsOf(options, providerAnnotations("ClusterIP")),
        },
        spec: {
            publishNotReadyAddresses: true,
            selector: { ...labelsOf(options.name), ...podNameLabel(options.name, ordinal) },
            ports: [...MEMBER_PORTS, { name: "metrics", port: METRICS_PORT, targetPort: "metrics" }],
        },
    };
}

/**
 * By default the provider waits up to ten minutes for pods behind a Service. That would keep `pulumi up` running long
 * after the rollout has reported why there are none, so it waits only for a load balancer's address.
 */
const providerAnnotations = (type: ClientServiceType): Record<string, string> =>
    type === "LoadBalancer"
        ? { ...FORCED, "pulumi.com/waitFor": "jsonpath={.status.loadBalancer.ingress}" }
        : { ...FORCED, "pulumi.com/skipAwait": "true" };

const clientPort = (nodePort?: number) => ({
    name: "client",
    port: CLIENT_PORT,
    targetPort: "client",
    ...(nodePort !== undefined && { nodePort }),
});

/** Balances over the Ready members: voters that are in sync and have verified that auth is enabled. */
export function clientService(options: Options): k8s.core.v1.ServiceArgs {
    return {
        metadata: {
            ...metadata(options, namesOf(options.name).clientService),
            annotations: resolved(
                options,
                ["clientServiceType", "commonAnnotations", "serviceAnnotations"],
                ({ clientServiceType, commonAnnotations, serviceAnnotations }) => ({
                    ...commonAnnotations,
                    ...providerAnnotations(clientServiceType),
                    ...serviceAnnotations,
                }),
            ),
        },
        spec: resolved(options, [...TYPE_KEYS, "clientServiceType", "nodePort", "adopt"], (plain) => ({
            ...typeSettings(plain, plain.clientServiceType),
            // The pods of an adopted StatefulSet lack the label until they have restarted.
            selector: { ...labelsOf(plain.name), ...(!plain.adopt && { [MEMBER_LABEL]: "true" }) },
            ports: [clientPort(plain.nodePort)],
        })),
    };
}

/** Exposes one member while it is Ready. Otherwise a client-side balancer picks another member. */
export function memberService(options: Options, ordinal: number): k8s.core.v1.ServiceArgs {
    return {
        metadata: {
            ...metadata(options, memberServiceName(options.name, ordinal)),
            annotations: resolved(options, ["commonAnnotations", "memberServices"], (plain) => ({
                ...plain.commonAnnotations,
                ...memberAnnotations(plain.memberServices!, ordinal),
            })),
        },
        spec: resolved(options, [...TYPE_KEYS, "memberServices"], (plain) => ({
            ...typeSettings(plain, plain.memberServices!.type),
            selector: { ...podLabelsOf(plain.name), ...podNameLabel(plain.name, ordinal) },
            ports: [clientPort()],
        })),
    };
}

function memberAnnotations(
    { type, annotations = {} }: Plain<EtcdMemberServices>,
    ordinal: number,
): Record<string, string> {
    const perMember = Object.entries(annotations).map(([name, text]) => [name, withOrdinal(text, ordinal)] as const);
    return { ...providerAnnotations(type), ...Object.fromEntries(perMember) };
}

const TYPE_KEYS = ["loadBalancerClass", "loadBalancerSourceRanges"] as const;

function typeSettings(
    { loadBalancerClass, loadBalancerSourceRanges }: OptionsIn<typeof TYPE_KEYS>,
    type: ClientServiceType,
) {
    return {
        type,
        ...(type === "LoadBalancer" && loadBalancerClass !== undefined && { loadBalancerClass }),
        ...(type === "LoadBalancer" && loadBalancerSourceRanges.length > 0 && { loadBalancerSourceRanges }),
    };
}
