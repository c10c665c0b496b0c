// Migration from an existing cluster.

export interface MigrationArgs {
    /**
     * Whether the members of a StatefulSet of this name, made by hand for etcd 3.3 or later without TLS, are taken over with their data while
     * they run (docs/coming-from-the-yaml.md). Until it is taken out again auth stays off where it is off, so that clients go on without a
     * password. Only with `tls: off`.
     * Changing it restarts one member at a time; taking it out turns auth on.
     * @default false
     */
    adopt?: boolean;
    /**
     * Client URLs of all members of a running etcd without TLS, e.g. `["http://etcd-0.etcd-headless.old.svc.cluster.local:2379"]`. The members of
     * this stack join that cluster instead of forming one, and have its data and its users; `rootPassword` must be that of its user root
     * (docs/coming-from-bitnami.md). Where it has no auth, that stays off until this is taken out again. Only with `tls: off`.
     * Changing it restarts one member at a time. As long as it is set, everybody may connect to the peer port. A cluster that has formed already
     * joins no other one.
     * @default none
     */
    joinExisting?: string[];
}
