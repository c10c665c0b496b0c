// Flags of the etcd server.

export interface EtcdServerArgs {
    /**
     * Flags of etcd by name, without the dashes: `{ "heartbeat-interval": "500", "election-timeout": "5000" }`. What each version has is
     * allowed, but for what the program or its scripts own, which is refused with the key that sets it. A flag that another version
     * calls by another name is refused with that name.
     * Changing it restarts one member at a time; until the last one has restarted, members differ in it.
     * @default etcd's own, but for `snapshot-count`, `snapshot-catchup-entries` and `max-wals`, which follow memory and volume
     * @see https://etcd.io/docs/latest/op-guide/configuration/
     */
    etcdFlags?: Record<string, string>;
    /**
     * Whether members also serve the API of version 2, for clients that know no other (docs/coming-from-the-yaml.md). It has keys and users of its
     * own; its user root has the same password, and nobody gets in without one. Only etcd 3.4 and 3.5 have it, and 3.6 does not start beside data of
     * it. Backups do not hold that data.
     * Changing it restarts one member at a time.
     * @default false
     */
    enableV2?: boolean;
}
