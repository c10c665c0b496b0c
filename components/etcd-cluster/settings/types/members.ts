// Member count, name and placement.
import type * as pulumi from "@pulumi/pulumi";

import type { EtcdAffinity, EtcdResources } from "./pods";

export interface MemberArgs {
    /**
     * Number of members, 1 to 9. An even number tolerates no more failures than the odd number below it.
     * Changing it adds members (as learners) or removes them, one at a time. No running pod restarts.
     * It cannot be an Output, because it decides how many Services `memberServices` creates.
     * @default 3
     */
    replicas?: number;
    /**
     * Number of members that bootstrap the cluster together. The rest join one at a time.
     * Changing it after bootstrap has no effect.
     * @default the smaller of 3 and `replicas`
     */
    initialClusterSize?: pulumi.Input<number>;
    /**
     * Name of the StatefulSet and prefix of all other objects: a DNS label of at most 52 characters.
     * Changing it is refused.
     * It cannot be an Output, because it names every object.
     * @default "infra-etcd-cluster"
     */
    name?: string;
    /**
     * An existing namespace, or one that the same program creates: `namespace.metadata.name`.
     * Changing it is refused.
     * @default "default"
     */
    namespace?: pulumi.Input<string>;
    /**
     * Requests and limits of the etcd container. The default fits a laptop; for a busy cluster, start with 4 CPUs and 4Gi.
     * Omitted values keep their defaults, adjusted so that no request exceeds its limit.
     * Changing it restarts one member at a time.
     * @default requests of 100m CPU and 256Mi memory; a memory limit of 5 times the quota plus 256Mi, at least 1Gi
     */
    resources?: pulumi.Input<EtcdResources>;
    /**
     * Spread members across nodes: `soft` prefers it, `hard` requires one node per member, and `none` leaves it to the scheduler.
     * With `hard`, the preview says how many nodes are needed but does not check that they exist.
     * Changing it restarts one member at a time.
     * @default "soft"
     */
    affinity?: pulumi.Input<EtcdAffinity>;
    /**
     * Any value, such as a date. It replaces `kubectl rollout restart`, which has no effect on this StatefulSet.
     * Changing it restarts one member at a time. So does unsetting it.
     * @default none
     */
    restartTrigger?: pulumi.Input<string>;
}
