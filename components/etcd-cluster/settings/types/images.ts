// etcd version and container images.
import type * as pulumi from "@pulumi/pulumi";

export interface ImageArgs {
    /**
     * etcd version: 3.5.33+, 3.6.14+ or 3.7.1+; with `allowVulnerableVersion` also 3.4.42+, 3.5.32+, 3.6.12+. Upgrade one minor
     * version at a time. A minor downgrade is refused unless it reverts an unfinished upgrade or `allowDowngrade` is set.
     * Changing it restarts one member at a time.
     * @default the version in the tag of `image`, otherwise "3.6.18" in a new stack
     * @see https://etcd.io/docs/latest/upgrades/
     */
    version?: pulumi.Input<string>;
    /**
     * Allow a `version` with known vulnerabilities. CVE-2026-73499 lets a user who can read one key watch every later key, and
     * CVE-2026-73500 lets anyone who reaches a TLS port exhaust memory. Not needed to upgrade from such a version.
     * Changing it has no effect by itself.
     * @default false
     */
    allowVulnerableVersion?: pulumi.Input<boolean>;
    /**
     * Allow a downgrade by one minor version: 3.7 to 3.6, or 3.6 to 3.5. The members convert their data (`etcdctl downgrade`) and
     * then restart one at a time. If etcd refuses, no member restarts and `pulumi up` reports why. Unset it afterwards.
     * Changing it has no effect by itself.
     * @default false
     */
    allowDowngrade?: pulumi.Input<boolean>;
    /**
     * Image with `etcd` and `etcdctl` on its PATH; it needs no shell and may have a digest.
     * Changing it restarts one member at a time.
     * @default "gcr.io/etcd-development/etcd:v<version>"
     */
    image?: pulumi.Input<string>;
    /**
     * Image with a static busybox at /bin/busybox, which runs the scripts.
     * Changing it restarts one member at a time.
     * @default "docker.io/library/busybox:1.37.0-musl"
     */
    toolboxImage?: pulumi.Input<string>;
    /**
     * Image with kubectl at /bin/kubectl, which the scripts use to call the API server.
     * Changing it restarts one member at a time.
     * @default "registry.k8s.io/kubectl:v1.36.8" in a new stack
     */
    kubectlImage?: pulumi.Input<string>;
    /**
     * `Always`, `IfNotPresent` or `Never`, for all images.
     * Changing it restarts one member at a time.
     * @default "IfNotPresent"
     */
    imagePullPolicy?: pulumi.Input<string>;
    /**
     * A mirror that holds the default images under their full names: `<imageRegistry>/gcr.io/etcd-development/etcd:v3.6.18`,
     * `<imageRegistry>/docker.io/library/busybox:...`, `<imageRegistry>/registry.k8s.io/kubectl:...`, and with `backup`
     * `<imageRegistry>/docker.io/rclone/rclone:...`. It does not apply to images that you set.
     * Changing it restarts one member at a time.
     * @default none
     */
    imageRegistry?: pulumi.Input<string>;
}
