import type { Options, OptionsIn } from "../options";
import { certificateSources } from "../options/tls-sources";
import { conflict, warning, type FeatureCheck } from "./findings";
import { isRestricted } from "./load-balancer";

const BALANCER_KEYS = [
    "clientServiceType",
    "memberServices",
    "serviceAnnotations",
    "loadBalancerSourceRanges",
    "loadBalancerClass",
] as const;

export const NETWORK_CHECKS: FeatureCheck[] = [
    conflict(
        ["nodePort", "clientServiceType"],
        ({ nodePort, clientServiceType }) =>
            nodePort !== undefined &&
            clientServiceType === "ClusterIP" &&
            "It requires clientServiceType NodePort or LoadBalancer. Change the type, or unset nodePort.",
    ),
    // External clients connect from node or load balancer addresses, which belong to no namespace.
    conflict(["clientNamespaces", "clientCidrs", "clientServiceType", "memberServices"], (options) => {
        const outside = typesOf(options).find((type) => type && type !== "ClusterIP");
        const isBlocked = options.clientNamespaces.length > 0 && options.clientCidrs.length === 0;
        return (
            isBlocked &&
            outside &&
            `It would block the external clients of a ${outside} Service. Use ClusterIP, or unset clientNamespaces, or add their addresses to clientCidrs.`
        );
    }),
    conflict(
        ["apiServerCidrs", "egress"],
        ({ egress, apiServerCidrs }) =>
            apiServerCidrs.length > 0 &&
            egress !== "restricted" &&
            "It requires egress restricted. Set that, or unset apiServerCidrs.",
    ),
    ...(["loadBalancerClass", "loadBalancerSourceRanges"] as const).map((key) =>
        conflict(
            [key, "clientServiceType", "memberServices"],
            (options) =>
                !!options[key]?.length &&
                !typesOf(options).includes("LoadBalancer") &&
                `It requires clientServiceType or memberServices.type LoadBalancer. Change the type, or unset ${key}.`,
        ),
    ),
    conflict(
        ["stableAddresses", "tls", "tlsIssuer", "tlsMigration"],
        (options) =>
            options.stableAddresses &&
            certificateSources(options).some(({ tls, tlsIssuer }) => tls === "secret" || tlsIssuer !== undefined) &&
            "It needs names in the members' certificate that tls secret and tlsIssuer do not provide. Unset stableAddresses, in a pulumi up of its own.",
    ),
    conflict(
        ["stableAddresses", "adopt"],
        ({ stableAddresses, adopt }) =>
            stableAddresses && adopt && "Finish the adoption first, and set stableAddresses afterwards.",
    ),
    warning(BALANCER_KEYS, loadBalancerWarnings),
];

const typesOf = (options: Options<"clientServiceType" | "memberServices">) => [
    options.clientServiceType,
    options.memberServices?.type,
];

/** The client Service and the member Services have separate annotations, so each is checked. */
function loadBalancerWarnings(options: OptionsIn<typeof BALANCER_KEYS>): string[] {
    const { clientServiceType, memberServices, serviceAnnotations } = options;
    const text = (key: string) =>
        `${key} is LoadBalancer, without loadBalancerSourceRanges, a class or an internal annotation: on most clouds, etcd gets a public address. Set loadBalancerSourceRanges, or make the load balancer internal. See docs/production.md, 'Internal load balancers'.`;
    const balancers: [key: string, type: string | undefined, annotations: Record<string, string>][] = [
        ["clientServiceType", clientServiceType, serviceAnnotations],
        ["memberServices.type", memberServices?.type, memberServices?.annotations ?? {}],
    ];
    return balancers
        .filter(([, type, annotations]) => {
            const { loadBalancerSourceRanges: ranges, loadBalancerClass } = options;
            return type === "LoadBalancer" && !isRestricted({ ranges, class: loadBalancerClass, annotations });
        })
        .map(([key]) => text(key));
}
