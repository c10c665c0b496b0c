// Scheduling, metadata and overrides for all pods.
import type * as k8s from "@pulumi/kubernetes";

import type { EtcdAffinity, EtcdResources } from "./members";

/** Who says as which user the pods run. */
export const EtcdPodSecurity = {
    /** The program: user and group 65532. */
    Fixed: "fixed",
    /** The Kubernetes cluster, which must do so. */
    Platform: "platform",
} as const;
export type EtcdPodSecurity = (typeof EtcdPodSecurity)[keyof typeof EtcdPodSecurity];

/** A part of a pod as Kubernetes has it. Values may be outputs; lists and maps are plain, and so are names in them. */
export type EtcdPod = Partial<k8s.types.input.core.v1.PodSpec>;

export interface PodArgs<Pod> {
    /**
     * Names of Secrets of the namespace with the login to a registry, for all pods.
     * Changing it restarts one member at a time.
     * @default none
     */
    imagePullSecrets?: string[];
    /**
     * Taints of nodes that the pods tolerate, members and Jobs alike.
     * Changing it restarts one member at a time.
     * @default none
     */
    tolerations?: k8s.types.input.core.v1.Toleration[];
    /**
     * Labels of the nodes on which the pods may run, members and Jobs alike.
     * Changing it restarts one member at a time; one whose volume cannot come along waits.
     * @default none
     */
    nodeSelector?: Record<string, string>;
    /**
     * PriorityClass of the pods, members and Jobs alike.
     * Changing it restarts one member at a time.
     * @default that of the Kubernetes cluster
     */
    priorityClassName?: string;
    /**
     * Spread over zones (`topology.kubernetes.io/zone`), beside the spread over nodes that `affinity` is: `soft` prefers, with `hard`
     * a member waits rather than make numbers differ by more than one, `none` leaves it to the scheduler.
     * Changing it restarts one member at a time.
     * @default "soft"
     */
    topologySpread?: EtcdAffinity;
    /**
     * Labels of the pods, members and Jobs alike, beside those of the program; `app` and `k8s-app` are its own.
     * Changing it restarts one member at a time.
     * @default none
     */
    podLabels?: Record<string, string>;
    /**
     * Annotations of the pods, members and Jobs alike. Service meshes are told to keep out, unless their own annotations here say
     * otherwise.
     * Changing it restarts one member at a time.
     * @default none
     */
    podAnnotations?: Record<string, string>;
    /**
     * Labels of all objects and pods, beside those of the program; `app` and `k8s-app` are its own. The claims of the volumes, which
     * Kubernetes makes, and a marker that is there already keep what they have.
     * Changing it restarts one member at a time.
     * @default none
     */
    commonLabels?: Record<string, string>;
    /**
     * Requests and limits of everything beside etcd: init containers and Jobs. What is not set keeps its default, as with `resources`. Backups
     * and restores have larger defaults.
     * Changing it restarts one member at a time.
     * @default 10m CPU and 16Mi memory, limit 128Mi memory; Jobs 10m CPU and 64Mi memory, limit 256Mi memory
     */
    helperResources?: EtcdResources;
    /**
     * User and group of the pods: `fixed` is 65532, `platform` leaves them to the Kubernetes cluster, which must set a user and the group
     * of the volumes, as OpenShift does.
     * Changing it restarts one member at a time.
     * @default "fixed"
     */
    podSecurity?: EtcdPodSecurity;
    /**
     * A part of a PodSpec that is laid over all pods, members and Jobs alike, last of all. Maps are merged; of lists, containers, init
     * containers, volumes, variables and pull secrets are merged by name, mounts by path, host aliases by address, and others are
     * replaced. More containers are for members alone, since a Job ends with its last container; more init containers and volumes are for
     * all. What the scripts own is refused, with the reason.
     * Changing it restarts one member at a time.
     * @default none
     */
    pod?: Pod;
}
