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
