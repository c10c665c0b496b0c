/** The default images. A stack keeps those that it was created with, because its registry mirror may lack newer ones. */
import { TESTED_VERSIONS } from "./versions";

export const ETCD_REPOSITORY = "gcr.io/etcd-development/etcd";

/** The default images are stored in the stack's state, so the field names must stay. */
export interface DefaultImages {
    /** Checks and flags assume that all stacks have the same default minor version. */
    version: string;
    kubectl: string;
    rclone: string;
    node: string;
}

export const DEFAULT_IMAGES: DefaultImages = {
    version: TESTED_VERSIONS["3.6"]!,
    kubectl: "registry.k8s.io/kubectl:v1.36.8",
    rclone: "docker.io/rclone/rclone:1.76.1",
    node: "docker.io/library/node:26.15.1-alpine",
};

/** The defaults of formats 1 to 5, which did not record them. */
export const FORMAT_5_IMAGES: DefaultImages = {
    version: "3.6.16",
    kubectl: "registry.k8s.io/kubectl:v1.34.4",
    rclone: "docker.io/rclone/rclone:1.76.0",
    node: "docker.io/library/node:22.22.0-alpine",
};
