// Migration from an existing cluster.
import type * as pulumi from "@pulumi/pulumi";

export interface AdoptionArgs {
    /**
     * Adopt a running StatefulSet of the same name, with its data (docs/migration.md, 'From plain YAML'). It must run etcd 3.3 or
     * later without TLS. If auth is off, it stays off until you unset this, so clients keep working without a password. Requires
     * `tls: off`.
     * Changing it restarts one member at a time. Unsetting it enables auth.
     * @default false
     */
    adopt?: pulumi.Input<boolean>;
    /**
     * Client URLs of all members of a running etcd cluster without TLS, such as
     * `["http://etcd-0.etcd-headless.old.svc.cluster.local:2379"]`. The new members join that cluster instead of bootstrapping,
     * and get its data and users (docs/migration.md, 'Migrate without downtime'). `rootPassword` must be its root password. If
     * auth is off, it stays off until you unset this. Requires `tls: off`.
     * Changing it restarts one member at a time. While it is set, the peer port is open to everyone and `pulumi destroy` is
     * refused. A cluster that has already bootstrapped never joins another.
     * @default none
     */
    joinExisting?: pulumi.Input<pulumi.Input<string>[]>;
}
