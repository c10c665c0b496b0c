import { isIP } from "net";

import { MEMBER_SERVICES } from "../formats/member-services";
import { ClientServiceType, Egress } from "../types/network";
import { isDnsLabel, isDomain, isHost, isInteger, isLabelName, isListOf, type Check } from "../values/checks";
import { hostName } from "../values/scalar-spelling";
import { ANNOTATIONS, BOOLEAN, choiceOf, IN_PLACE, RESTARTS, type Settings } from "../values/setting";

const isCidr: Check = (value) => {
    const [, address = "", bits] = (typeof value === "string" && /^([0-9a-fA-F.:]+)\/(\d{1,3})$/.exec(value)) || [];
    const max = { 0: -1, 4: 32, 6: 128 }[isIP(address)]!;
    return String(Number(bits)) === bits && Number(bits) <= max;
};

const CIDR_EXAMPLES = [["192.0.2.0/24"], ["198.51.100.0/24", "2001:db8::/32"]];

export const NETWORK = {
    clientServiceType: {
        ...choiceOf(ClientServiceType),
        type: "ClientServiceType",
        default: ClientServiceType.ClusterIP,
        description: "Type of the client Service: `ClusterIP`, `NodePort` or `LoadBalancer`",
        examples: ["NodePort"],
        change: IN_PLACE,
    },
    nodePort: {
        kind: "integer",
        check: isInteger(30000, 32767),
        allowed: "an integer from 30000 to 32767",
        defaultText: "chosen by Kubernetes",
        description: "Node port of the client Service, 30000 to 32767. Requires `NodePort` or `LoadBalancer`",
        examples: [30379, 30380],
        needs: { clientServiceType: "NodePort" },
        change: IN_PLACE,
    },
    serviceAnnotations: {
        ...ANNOTATIONS,
        description: "Annotations of the client Service",
        details: "Many clouds use them to configure the load balancer",
        change: IN_PLACE,
    },
    loadBalancerSourceRanges: {
        kind: "texts",
        check: isListOf(isCidr, 64),
        allowed: "a list of at most 64 CIDR ranges such as 10.0.0.0/8",
        defaultText: "none",
        fallback: [],
        description: "CIDR ranges that may connect to the load balancers. Requires `LoadBalancer`",
        details:
            "A load balancer that is not [internal](docs/production.md#internal-load-balancers) needs at least one, which may be `0.0.0.0/0`",
        examples: CIDR_EXAMPLES,
        needs: { clientServiceType: "LoadBalancer" },
        change: IN_PLACE,
    },
    loadBalancerClass: {
        kind: "text",
        check: isLabelName,
        allowed: "a load balancer class such as service.k8s.aws/nlb",
        defaultText: "the Kubernetes cluster's default",
        description: "Load balancer implementation. Requires `LoadBalancer`",
        examples: ["service.k8s.aws/nlb", "example.org/internal"],
        needs: { clientServiceType: "LoadBalancer", loadBalancerSourceRanges: ["192.0.2.0/24"] },
        change: "needs an intermediate `pulumi up` without a load balancer",
    },
    memberServices: {
        ...MEMBER_SERVICES,
        type: "EtcdMemberServices",
        layout: {
            plain: { memberServices: "decides whether the Services are created; its fields may be Outputs" },
            facts: ({ memberServices }) => memberServices !== undefined,
        },
        description: "[One Service per member](docs/clients.md#clients-outside-the-kubernetes-cluster)",
        details:
            "They are for external clients that do their own load balancing. The output `externalEndpoints` lists their URLs. With `tls: generated` or `cert-manager`, the certificate includes their hosts",
        examples: [{ type: "NodePort", host: "etcd-%d.example.org" }],
        change: IN_PLACE,
    },
    stableAddresses: {
        ...BOOLEAN,
        default: false,
        plain: "decides whether the Services are created",
        description:
            "Give the members addresses that survive a restart, which [shortens restarts](docs/operations.md#dns-caches)",
        details:
            "It creates nine ClusterIP Services, and requires certificates that the program defines, or `tls: off`",
        change: `${RESTARTS} and changes the output \`endpoints\`; after you unset it, the earlier endpoints stop working`,
    },
    clientNamespaces: {
        kind: "texts",
        check: isListOf(isDnsLabel, 32),
        allowed: "a list of at most 32 namespace names",
        defaultText: "any namespace",
        fallback: [],
        description: "Namespaces that may reach the client port. Requires `ClusterIP` or `clientCidrs`",
        details: "The network must enforce NetworkPolicies. The members and the rollout always have access",
        examples: [["apps"], ["shop"]],
        change: IN_PLACE,
    },
    clientCidrs: {
        kind: "texts",
        check: isListOf(isCidr, 64),
        allowed: "a list of at most 64 CIDR ranges such as 10.0.0.0/16",
        defaultText: "any address, unless `clientNamespaces` is set",
        fallback: [],
        description:
            "CIDR ranges that may reach the client port besides `clientNamespaces`, for clients on the host network or outside",
        details:
            "A client on the host network, such as a kube-apiserver, has its node's address and belongs to no namespace",
        examples: CIDR_EXAMPLES,
        change: IN_PLACE,
    },
    monitoringNamespace: {
        kind: "text",
        check: isDnsLabel,
        allowed: "the name of a namespace",
        description: "Namespace that may reach the metrics port, 2381",
        examples: ["monitoring", "prometheus"],
        change: IN_PLACE,
    },
    egress: {
        ...choiceOf(Egress),
        type: "Egress",
        plain: "decides whether the egress policy is created",
        default: Egress.Open,
        description:
            "Outgoing connections: `open`, or `restricted` to [DNS, the members and the API server](docs/production.md#default-deny-namespaces)",
        details: "Use `restricted` in a namespace that denies all traffic by default",
        change: IN_PLACE,
    },
    apiServerCidrs: {
        kind: "texts",
        check: isListOf(isCidr, 64),
        allowed: "a list of at most 64 CIDR ranges such as 192.0.2.10/32",
        defaultText: "ports 443 and 6443 on any address",
        fallback: [],
        description:
            "CIDR ranges of the Kubernetes API server; pods may reach all their TCP ports. Requires `egress: restricted`",
        examples: CIDR_EXAMPLES,
        needs: { egress: "restricted" },
        change: IN_PLACE,
    },
    externalHost: {
        kind: "text",
        check: isHost,
        spelling: hostName,
        allowed: "a host name or an IP address",
        description: "Host name or IP address that external clients connect to. It goes into the certificate",
        details:
            "It also goes into the output `externalEndpoint`. Without it, that output is only the port, and external clients cannot verify the members",
        examples: ["etcd.example.org", "192.0.2.7"],
        change: IN_PLACE,
    },
    clusterDomain: {
        kind: "text",
        check: isDomain,
        spelling: hostName,
        allowed: "a lower-case DNS domain such as cluster.local",
        default: "cluster.local",
        description: "DNS domain of the Kubernetes cluster",
        examples: ["east.example.org", "west.example.org"],
        needs: { tls: "off" },
        change: `is refused with TLS; without TLS, it ${RESTARTS} and updates the URLs in the member list`,
        refusal:
            "the member certificate is issued for names in this domain, so the members could not verify each other. Keep the domain, or create a new stack and move the data",
    },
} satisfies Partial<Settings>;
