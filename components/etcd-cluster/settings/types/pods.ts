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
