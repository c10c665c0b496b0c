// Member count, name and placement.
import type * as pulumi from "@pulumi/pulumi";

/** Requests and limits of a container, as Kubernetes quantities. What is not set keeps its default. */
export interface EtcdResources {
    /** What the scheduler reserves, e.g. `{ cpu: "4", memory: "4Gi" }`. */
    requests?: Record<string, string>;
    /** What the kernel enforces. A CPU limit throttles etcd's heartbeats; leave it out unless you must. */
    limits?: Record<string, string>;
}

/** How members are spread over nodes, and over zones. The texts themselves are fine too, as with the others below. */
export const EtcdAffinity = {
    /** On different ones, if there are enough. */
    Soft: "soft",
    /** On different ones; a member that finds none waits. */
    Hard: "hard",
    /** As the scheduler likes. */
    None: "none",
} as const;
export type EtcdAffinity = (typeof EtcdAffinity)[keyof typeof EtcdAffinity];

export interface MemberArgs {
    /**
     * Number of members, 1 to 9; an even number tolerates no more failures than the odd one below it.
     * Changing it joins (as learners, one at a time) or removes members; no running pod restarts.
     * @default 3
     */
    replicas?: number;
    /**
     * How many members form the cluster together on the very first start; the others join one by one.
     * Changing it after formation has no effect.
     * @default the smaller of 3 and `replicas`
     */
    initialClusterSize?: number;
    /**
     * Name of the StatefulSet and prefix of everything else: a DNS label of at most 52 characters.
     * Changing it is refused.
     * @default "infra-etcd-cluster"
     */
    name?: string;
    /**
     * An existing namespace, or one that the same program makes: `namespace.metadata.name`.
     * Changing it is refused.
     * @default "default"
     */
    namespace?: pulumi.Input<string>;
    /**
     * Requests and limits of the etcd container. The default fits a laptop; a busy cluster wants 4 CPU and 4Gi. What is not set keeps its
     * default, but no request is above a limit that is set, and no limit below a request.
     * Changing it restarts one member at a time.
     * @default requests 100m CPU and 256Mi memory; memory limit 768Mi above the quota, at least 1Gi
     */
    resources?: EtcdResources;
    /**
     * Spread over nodes: `soft` prefers, `hard` requires one node a member, `none` leaves it to the scheduler. With `hard`
     * a preview says how many nodes it takes; whether they are there is not looked up.
     * Changing it restarts one member at a time.
     * @default "soft"
     */
    affinity?: EtcdAffinity;
}
