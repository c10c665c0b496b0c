// Services and network policies.
import type * as pulumi from "@pulumi/pulumi";

/** How clients outside the Kubernetes cluster reach the client Service. */
export const ClientServiceType = {
    /** No external access. */
    ClusterIP: "ClusterIP",
    NodePort: "NodePort",
    LoadBalancer: "LoadBalancer",
} as const;
export type ClientServiceType = (typeof ClientServiceType)[keyof typeof ClientServiceType];

/** Whether a NetworkPolicy limits the pods' outgoing connections. */
export const Egress = {
    /** No egress policy. */
    Open: "open",
    /** Only DNS, the API server and the members. */
    Restricted: "restricted",
} as const;
export type Egress = (typeof Egress)[keyof typeof Egress];

/** One Service per member, for external clients that do their own load balancing. */
export interface EtcdMemberServices {
    /** Type of the Services. Use `ClusterIP` behind a gateway. */
    type: pulumi.Input<ClientServiceType>;
    /**
     * External host of each member, where `%d` is its ordinal, as in `etcd-%d.example.org`. Defaults to the address of its load
     * balancer, or to `externalHost` with NodePort.
     */
    host?: pulumi.Input<string>;
    /** Annotations of these Services; `%d` is the ordinal. */
    annotations?: pulumi.Input<Record<string, pulumi.Input<string>>>;
}

export interface NetworkArgs {
    /**
     * Type of the client Service.
     * Changing it updates the Service in place and restarts no members.
     * @default "ClusterIP"
     */
    clientServiceType?: pulumi.Input<ClientServiceType>;
    /**
     * Node port of the client Service, 30000 to 32767. Requires `clientServiceType` NodePort or LoadBalancer.
     * Changing it updates the Service in place.
     * @default chosen by Kubernetes
     */
    nodePort?: pulumi.Input<number>;
    /**
     * Annotations of the client Service, which many clouds use to configure the load balancer.
     * Changing it updates the Service in place.
     * @default none
     */
    serviceAnnotations?: pulumi.Input<Record<string, pulumi.Input<string>>>;
    /**
     * CIDR ranges that may connect to the load balancers, such as `["10.0.0.0/8"]`. Requires `clientServiceType` or
     * `memberServices.type` LoadBalancer. The preview warns about a load balancer that has no ranges, class or internal
     * annotation.
     * Changing it updates the Service in place.
     * @default any address
     */
    loadBalancerSourceRanges?: pulumi.Input<pulumi.Input<string>[]>;
    /**
     * Load balancer class, such as `service.k8s.aws/nlb`. Requires `clientServiceType` or `memberServices.type` LoadBalancer.
     * Changing it needs an intermediate `pulumi up` without a load balancer, because Kubernetes cannot change the class in place.
     * @default the Kubernetes cluster's default
     */
    loadBalancerClass?: pulumi.Input<string>;
    /**
     * One Service per member, for external clients that do their own load balancing, such as `{ type: "LoadBalancer", host:
     * "etcd-%d.example.org" }`. The output `externalEndpoints` lists their URLs. With `tls: generated` or `cert-manager`, the
     * certificate includes their hosts.
     * Changing it restarts no members.
     * Its fields may be Outputs, but not the object itself, which decides whether the Services are created.
     * @default none
     */
    memberServices?: EtcdMemberServices;
    /**
     * Reach each member through a ClusterIP Service, whose address survives a restart, so that nothing waits for DNS caches.
     * It creates nine Services, and requires certificates that the program defines, or `tls: off`.
     * Changing it restarts one member at a time, and changes the output `endpoints`.
     * It cannot be an Output, because it decides whether the Services are created.
     * @default false
     */
    stableAddresses?: boolean;
    /**
     * Namespaces that the NetworkPolicy allows to reach the client port, if the network enforces policies. The members and the
     * rollout always have access. Requires Services of type ClusterIP, or `clientCidrs`.
     * Changing it updates the NetworkPolicy in place.
     * @default any namespace
     */
    clientNamespaces?: pulumi.Input<pulumi.Input<string>[]>;
    /**
     * CIDR ranges that the NetworkPolicy allows to reach the client port, besides `clientNamespaces`. A client on the host
     * network, such as a kube-apiserver, has its node's address and belongs to no namespace.
     * Changing it updates the NetworkPolicy in place.
     * @default any address, unless `clientNamespaces` is set
     */
    clientCidrs?: pulumi.Input<pulumi.Input<string>[]>;
    /**
     * Namespace that may reach the metrics port, 2381, in addition to the members.
     * Changing it updates the NetworkPolicy in place.
     * @default none
     */
    monitoringNamespace?: pulumi.Input<string>;
    /**
     * `open` does not limit outgoing connections. `restricted` adds a NetworkPolicy that allows only DNS, the API server and the
     * members, if the network enforces policies. Use it in a namespace that denies all traffic by default.
     * Changing it creates or deletes that NetworkPolicy and restarts no members.
     * It cannot be an Output, because it decides whether the egress policy is created.
     * @default "open"
     */
    egress?: Egress;
    /**
     * CIDR ranges of the Kubernetes API server, such as `["192.0.2.10/32"]`. Pods may then reach all TCP ports in these ranges,
     * instead of ports 443 and 6443 on any address. Requires `egress: restricted`.
     * Changing it updates the NetworkPolicy in place.
     * @default ports 443 and 6443 on any address
     */
    apiServerCidrs?: pulumi.Input<pulumi.Input<string>[]>;
    /**
     * Host name or IP address of the node or load balancer that external clients connect to. It goes into the output
     * `externalEndpoint` and, with `tls: generated` or `cert-manager`, into the certificate.
     * Changing it replaces the certificate and restarts no members.
     * @default none: the output is only the port, and external clients cannot verify the members
     */
    externalHost?: pulumi.Input<string>;
    /**
     * DNS domain of the Kubernetes cluster.
     * Changing it is refused with TLS. Without TLS, it restarts one member at a time, and each updates its URL in the member list.
     * @default "cluster.local"
     */
    clusterDomain?: pulumi.Input<string>;
}
