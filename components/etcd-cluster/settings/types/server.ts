// Flags of the etcd server.
import type * as pulumi from "@pulumi/pulumi";

export interface EtcdServerArgs {
    /**
     * etcd flags by name, without leading dashes: `{ "heartbeat-interval": "500", "election-timeout": "5000" }`. All flags of the
     * chosen version are allowed except those that the program manages. The error names the setting to use instead, or the flag's
     * name in this version.
     * Changing it restarts one member at a time, so members have different flags during the rollout.
     * @default etcd's defaults, except that `snapshot-count`, `snapshot-catchup-entries` and `max-wals` are sized to fit
     * @see https://etcd.io/docs/latest/op-guide/configuration/
     */
    etcdFlags?: pulumi.Input<Record<string, pulumi.Input<string>>>;
    /**
     * Size of the largest write that etcd accepts, such as a put or a whole transaction (`--max-request-bytes`): a Kubernetes
     * quantity from 64Ki to 10Mi. The raft log is sized for entries this large, so if your values are small, set `64Ki`: writes
     * are faster, and a restarted member catches up from the log instead of receiving the whole database.
     * Changing it restarts one member at a time.
     * @default etcd's 1.5 MiB
     */
    maxRequestSize?: pulumi.Input<string>;
    /**
     * Also serve the v2 API, for legacy clients (docs/migration.md, 'The v2 API'). It has separate keys and users, the same root
     * password, and no anonymous access. Only etcd 3.4 and 3.5 have it, and 3.6 does not start if v2 data exists. Backups do not
     * include v2 data.
     * Changing it restarts one member at a time.
     * @default false
     */
    enableV2?: pulumi.Input<boolean>;
}
