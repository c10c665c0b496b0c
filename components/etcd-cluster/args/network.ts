// Services and network policies.
import type * as pulumi from "@pulumi/pulumi";

/** How clients outside the Kubernetes cluster reach the client Service. */
export const ClientServiceType = {
    /** They do not. */
    ClusterIP: "ClusterIP",
    NodePort: "NodePort",
    LoadBalancer: "LoadBalancer",
} as const;
export type ClientServiceType = (typeof ClientServiceType)[keyof typeof ClientServiceType];

/** What pods may connect to, by NetworkPolicy. */
export const Egress = {
    /** Nothing of the program's limits it. */
    Open: "open",
    /** DNS, the API server and the members. */
    Restricted: "restricted",
} as const;
export type Egress = (typeof Egress)[keyof typeof Egress];

/** A Service for each member, for clients outside the Kubernetes cluster that balance by themselves. */
export interface EtcdMemberServices {
    /** As of `clientServiceType`; `ClusterIP` is for a gateway before them. */
    type: ClientServiceType;
    /**
     * Where clients outside find a member; `%d` is its ordinal, as in `etcd-%d.example.org`. By default the address of its balancer, or with
     * NodePort `externalHost`.
     */
    host?: string;
    /** Annotations of these Services; `%d` is the ordinal. */
    annotations?: Record<string, string>;
}

export interface NetworkArgs {
    /**
     * Type of the client Service.
     * Changing it updates the Service in place; members are not touched.
     * @default "ClusterIP"
     */
    clientServiceType?: ClientServiceType;
    /**
     * Port on every node, 30000 to 32767; only with `clientServiceType` NodePort or LoadBalancer.
     * Changing it updates the Service in place.
     * @default chosen by Kubernetes
     */
    nodePort?: number;
    /**
     * Annotations of the client Service, by which many clouds take the settings of a balancer.
     * Changing it updates the Service in place.
     * @default none
     */
    serviceAnnotations?: Record<string, string>;
    /**
     * Ranges of addresses from which balancers take connections, e.g. `["10.0.0.0/8"]`; only with `clientServiceType` or `memberServices`
     * LoadBalancer. A balancer without them, and without a class or annotation that keeps it inside, is a warning.
     * Changing it updates the Service in place.
     * @default from everywhere
     */
    loadBalancerSourceRanges?: string[];
    /**
     * Class of the balancers, e.g. `service.k8s.aws/nlb`; only with `clientServiceType` or `memberServices` LoadBalancer.
     * Changing it needs a `pulumi up` without any balancer in between: Kubernetes refuses it otherwise.
     * @default the Kubernetes cluster's
     */
    loadBalancerClass?: string;
    /**
     * A Service for each member, so that clients outside the Kubernetes cluster balance by themselves, e.g.
     * `{ type: "LoadBalancer", host: "etcd-%d.example.org" }`; the output `externalEndpoints` has their URLs. With `tls` `generated` or
     * `cert-manager` the certificate is made out to their hosts.
     * Changing it is made in place; members are not touched.
     * @default none
     */
    memberServices?: EtcdMemberServices;
    /**
     * Namespaces from which clients may connect, by NetworkPolicy, where the cluster's network enforces it; only with
     * Services of type ClusterIP. Members and the rollout always may.
     * Changing it updates the NetworkPolicy in place.
     * @default none: from everywhere
     */
    clientNamespaces?: pulumi.Input<pulumi.Input<string>[]>;
    /**
     * Namespace whose pods may read the metrics port, 2381, beside the members.
     * Changing it updates the NetworkPolicy in place.
     * @default none
     */
    monitoringNamespace?: pulumi.Input<string>;
    /**
     * What the program's pods may connect to, where the cluster's network enforces it. `open`: nothing of ours limits it. `restricted`: a second
     * NetworkPolicy allows DNS, the API server and the members, and nothing else; a namespace that denies all traffic by default needs it.
     * Changing it makes or deletes that NetworkPolicy; members are not touched.
     * @default "open"
     */
    egress?: Egress;
    /**
     * Ranges of addresses of the Kubernetes API server, e.g. `["192.0.2.10/32"]`; only with `egress` restricted. Pods may connect to all
     * TCP ports of them, and no longer to ports 443 and 6443 everywhere.
     * Changing it updates the NetworkPolicy in place.
     * @default none: ports 443 and 6443 everywhere
     */
    apiServerCidrs?: string[];
    /**
     * Host name or address under which clients outside reach a node or balancer: for the output `externalEndpoint`, and, with `tls`
     * `generated` or `cert-manager`, for the certificate.
     * Changing it is made in place: the certificate is replaced, no member is restarted.
     * @default none: the output is just the port, and clients outside cannot verify members
     */
    externalHost?: pulumi.Input<string>;
    /**
     * DNS domain of the Kubernetes cluster.
     * Changing it is refused with TLS; without it, it restarts one member at a time, and each updates its URL in the member list.
     * @default "cluster.local"
     */
    clusterDomain?: pulumi.Input<string>;
}
