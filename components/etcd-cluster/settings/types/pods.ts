// Scheduling, metadata and overrides for all pods.
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

/** Requests and limits of a container, as Kubernetes quantities. Omitted values keep their defaults. */
export interface EtcdResources {
    /** What the scheduler reserves, e.g. `{ cpu: "4", memory: "4Gi" }`. */
    requests?: pulumi.Input<Record<string, pulumi.Input<string>>>;
    /** What the kernel enforces. Avoid a CPU limit: throttling delays etcd's heartbeats. */
    limits?: pulumi.Input<Record<string, pulumi.Input<string>>>;
}

/** How members are spread across nodes or zones. As with the other enums, the plain strings work too. */
export const EtcdAffinity = {
    /** Spread them if possible. */
    Soft: "soft",
    /** Always spread them. A pod that cannot be placed stays Pending. */
    Hard: "hard",
    /** Leave placement to the scheduler. */
    None: "none",
} as const;
export type EtcdAffinity = (typeof EtcdAffinity)[keyof typeof EtcdAffinity];

/** Who chooses the user that the pods run as. */
export const EtcdPodSecurity = {
    /** The program uses user and group 65532. */
    Fixed: "fixed",
    /** The Kubernetes cluster must assign them. */
    Platform: "platform",
} as const;
export type EtcdPodSecurity = (typeof EtcdPodSecurity)[keyof typeof EtcdPodSecurity];

/** A partial PodSpec. */
export type EtcdPod = Partial<k8s.types.input.core.v1.PodSpec>;

export interface PodArgs<Pod> {
    /**
     * Names of the image pull Secrets for all pods.
     * Changing it restarts one member at a time.
     * @default none
     */
    imagePullSecrets?: pulumi.Input<pulumi.Input<string>[]>;
    /**
     * Tolerations of member and Job pods.
     * Changing it restarts one member at a time.
     * @default none
     */
    tolerations?: pulumi.Input<pulumi.Input<k8s.types.input.core.v1.Toleration>[]>;
    /**
     * Labels of the nodes that member and Job pods may run on.
     * Changing it restarts one member at a time. A member stays Pending if its volume cannot be attached to a matching node.
     * @default none
     */
    nodeSelector?: pulumi.Input<Record<string, pulumi.Input<string>>>;
    /**
     * PriorityClass of member and Job pods.
     * Changing it restarts one member at a time.
     * @default the Kubernetes cluster's default
     */
    priorityClassName?: pulumi.Input<string>;
    /**
     * Spread members across zones (`topology.kubernetes.io/zone`), in addition to `affinity`: `soft` prefers it, `hard` keeps a
     * pod Pending rather than let zones differ by more than one member, and `none` leaves it to the scheduler.
     * Changing it restarts one member at a time.
     * @default "soft"
     */
    topologySpread?: pulumi.Input<EtcdAffinity>;
    /**
     * Additional labels of member and Job pods. `app` and `k8s-app` are reserved.
     * Changing it restarts one member at a time.
     * @default none
     */
    podLabels?: pulumi.Input<Record<string, pulumi.Input<string>>>;
    /**
     * Annotations of member and Job pods.
     * Changing it restarts one member at a time.
     * @default none
     */
    podAnnotations?: pulumi.Input<Record<string, pulumi.Input<string>>>;
    /**
     * Labels of the member pods only, on top of `podLabels`. Service mesh injection is disabled unless you enable it here.
     * Changing it restarts one member at a time.
     * @default none
     */
    memberLabels?: pulumi.Input<Record<string, pulumi.Input<string>>>;
    /**
     * Annotations of the member pods only, on top of `podAnnotations`.
     * Changing it restarts one member at a time.
     * @default none
     */
    memberAnnotations?: pulumi.Input<Record<string, pulumi.Input<string>>>;
    /**
     * Kubernetes affinity of the member pods only, merged into that of `affinity` and `pod`.
     * Changing it restarts one member at a time.
     * @default none
     */
    memberAffinity?: pulumi.Input<k8s.types.input.core.v1.Affinity>;
    /**
     * Labels of all pods except the members, on top of `podLabels`.
     * Changing it restarts no members.
     * @default none
     */
    jobLabels?: pulumi.Input<Record<string, pulumi.Input<string>>>;
    /**
     * Annotations of all pods except the members, on top of `podAnnotations`.
     * Changing it restarts no members.
     * @default none
     */
    jobAnnotations?: pulumi.Input<Record<string, pulumi.Input<string>>>;
    /**
     * Kubernetes affinity of all pods except the members, merged into that of `pod`.
     * Changing it restarts no members.
     * @default none
     */
    jobAffinity?: pulumi.Input<k8s.types.input.core.v1.Affinity>;
    /**
     * Additional labels of all objects and pods. `app` and `k8s-app` are reserved. An existing cluster-state ConfigMap keeps its
     * labels, and PVCs get `pvcLabels` instead.
     * Changing it restarts one member at a time.
     * @default none
     */
    commonLabels?: pulumi.Input<Record<string, pulumi.Input<string>>>;
    /**
     * Requests and limits of init containers and Jobs. Omitted values keep their defaults, as with `resources`. Backups and
     * restores have larger defaults.
     * Changing it restarts one member at a time.
     * @default 50m CPU and 64Mi memory with a 128Mi limit; for most Jobs, 100m CPU and 128Mi memory with a 256Mi limit
     */
    helperResources?: pulumi.Input<EtcdResources>;
    /**
     * User and group of the pods. `fixed` uses 65532. With `platform`, the Kubernetes cluster must assign a user and an fsGroup,
     * as OpenShift does.
     * Changing it restarts one member at a time.
     * It cannot be an Output, because it decides whether the Job that prepares `backup.volume` is created.
     * @default "fixed"
     */
    podSecurity?: EtcdPodSecurity;
    /**
     * A partial PodSpec that is merged last into member and Job pods. Maps are merged. Containers, init containers, volumes,
     * environment variables and pull Secrets are merged by name, mounts by path, and host aliases by IP address; other lists are
     * replaced. Additional containers go only into member pods, because they would keep a Job from finishing. Additional init
     * containers and volumes go into all pods. Fields that the scripts depend on are refused.
     * Changing it restarts one member at a time.
     * @default none
     */
    pod?: pulumi.Input<Pod>;
}
