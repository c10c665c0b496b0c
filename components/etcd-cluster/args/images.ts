// etcd version and container images.
import type * as pulumi from "@pulumi/pulumi";

export interface ImageArgs {
    /**
     * etcd version: 3.5.33+, 3.6.14+ or 3.7.1+; with `allowVulnerableVersion` also 3.4.42+, 3.5.32+, 3.6.12+.
     * One minor at a time, upwards; anything else is refused, but for taking an upgrade back that has not reached every member, and with `allowDowngrade`.
     * Changing it restarts one member at a time.
     * @default the version in the tag of `image`, else "3.6.16"
     * @see https://etcd.io/docs/latest/upgrades/
     */
    version?: string;
    /**
     * Whether `version` may be one with known vulnerabilities: CVE-2026-73499 lets a user who may read one key watch every later key, and
     * CVE-2026-73500 lets whoever reaches a TLS port use up memory. It is for the version that is asked for; a cluster that runs such a
     * version can be upgraded without it.
     * Changing it has no effect by itself.
     * @default false
     */
    allowVulnerableVersion?: boolean;
    /**
     * Whether `version` may be one minor below what members run: 3.6 after 3.7, or 3.5 after 3.6. Members first bring their data into the form
     * of the older one (`etcdctl downgrade`), and then restart one by one. Where etcd refuses that nobody restarts, and `pulumi up` says why.
     * Take it out again afterwards.
     * Changing it has no effect by itself.
     * @default false
     */
    allowDowngrade?: boolean;
    /**
     * Image with `etcd` and `etcdctl` on its path; needs no shell. A digest is welcome. An output needs `version` beside it.
     * Changing it restarts one member at a time.
     * @default "gcr.io/etcd-development/etcd:v<version>"
     */
    image?: pulumi.Input<string>;
    /**
     * Image with a static busybox at /bin/busybox: the shell and tools of the scripts.
     * Changing it restarts one member at a time.
     * @default "docker.io/library/busybox:1.37.0-musl"
     */
    toolboxImage?: pulumi.Input<string>;
    /**
     * Image with kubectl at /bin/kubectl: the scripts' client of the API server.
     * Changing it restarts one member at a time.
     * @default "registry.k8s.io/kubectl:v1.34.4"
     */
    kubectlImage?: pulumi.Input<string>;
    /**
     * `Always`, `IfNotPresent` or `Never`, for all images.
     * Changing it restarts one member at a time.
     * @default "IfNotPresent"
     */
    imagePullPolicy?: string;
    /**
     * A mirror of the default images, which it has under their whole names: `<imageRegistry>/gcr.io/etcd-development/etcd:v3.6.16`,
     * `<imageRegistry>/docker.io/library/busybox:...`, `<imageRegistry>/registry.k8s.io/kubectl:...`, and with `backup`
     * `<imageRegistry>/docker.io/rclone/rclone:...`. An image that is set itself is taken as it is.
     * Changing it restarts one member at a time.
     * @default none
     */
    imageRegistry?: string;
}
