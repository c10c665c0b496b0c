/** The default images. A stack keeps those that it was created with, because its registry mirror may lack newer ones. */
import { TESTED_VERSIONS } from "./versions";

export const ETCD_REPOSITORY = "gcr.io/etcd-development/etcd";
export const NODE_IMAGE = "docker.io/library/node:26.15.1-alpine";

/** The default images are stored in the stack's state, so the field names must stay. */
export interface DefaultImages {
    version: string;
    kubectl: string;
    rclone: string;
}

export const DEFAULT_IMAGES: DefaultImages = {
    version: TESTED_VERSIONS["3.7"]!,
    kubectl: "registry.k8s.io/kubectl:v1.37.4",
    rclone: "docker.io/rclone/rclone:1.76.1",
};

/** The defaults of formats 1 to 5, which did not record them. */
export const FORMAT_5_IMAGES: DefaultImages = {
    version: "3.6.16",
    kubectl: "registry.k8s.io/kubectl:v1.34.4",
    rclone: "docker.io/rclone/rclone:1.76.0",
};

/** The defaults of format 8. */
export const FORMAT_8_IMAGES: DefaultImages = {
    version: "3.6.18",
    kubectl: "registry.k8s.io/kubectl:v1.36.8",
    rclone: "docker.io/rclone/rclone:1.76.1",
};

/** One version of each minor that a stack may have as its default. */
export const DEFAULT_VERSIONS: string[] = [FORMAT_8_IMAGES.version, DEFAULT_IMAGES.version];
