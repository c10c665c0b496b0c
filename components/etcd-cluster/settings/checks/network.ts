import type { Options, OptionsIn } from "../options";
import { certificateSources } from "../options/tls-sources";
import { conflict, warning, type FeatureCheck } from "./findings";
import { isRestricted } from "./load-balancer";

const BALANCER_KEYS = [
    "clientServiceType",
    "memberServices",
    "commonAnnotations",
    "serviceAnnotations",
    "loadBalancerSourceRanges",
    "loadBalancerClass",
] as const;

const BALANCER_GUIDE = "See docs/production.md, 'Internal load balancers'.";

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
    conflict(BALANCER_KEYS, (options) =>
        publicBalancers(options).map(
            (key) =>
                options.loadBalancerSourceRanges.length === 0 && {
                    key,
                    value: "LoadBalancer",
                    fix: `On most clouds, etcd would get a public address. Set loadBalancerSourceRanges to the clients' addresses (0.0.0.0/0 admits everyone), or make the load balancer internal. ${BALANCER_GUIDE}`,
                },
        ),
    ),
    warning(BALANCER_KEYS, (options) =>
        publicBalancers(options).map(
            (key) => `${key} is LoadBalancer, and loadBalancerSourceRanges open it to the internet. ${BALANCER_GUIDE}`,
        ),
    ),
];

const typesOf = (options: Options<"clientServiceType" | "memberServices">) => [
    options.clientServiceType,
    options.memberServices?.type,
];

/** The settings that create a public load balancer. The client Service and the member Services have separate annotations. */
function publicBalancers(options: OptionsIn<typeof BALANCER_KEYS>): string[] {
    const { clientServiceType, memberServices, commonAnnotations, serviceAnnotations } = options;
    const { loadBalancerSourceRanges: ranges, loadBalancerClass } = options;
    const services: [key: string, type: string | undefined, annotations?: Record<string, string>][] = [
        ["clientServiceType", clientServiceType, serviceAnnotations],
        ["memberServices.type", memberServices?.type, memberServices?.annotations],
    ];
    return services
        .filter(([, type]) => type === "LoadBalancer")
        .filter(
            ([, , own]) =>
                !isRestricted({ ranges, class: loadBalancerClass, annotations: { ...commonAnnotations, ...own } }),
        )
        .map(([key]) => key);
}
