// Volumes and database size.
import type * as pulumi from "@pulumi/pulumi";

export interface StorageArgs {
    /**
     * Storage class of the volumes.
     * Changing it is refused.
     * @default the Kubernetes cluster's default class
     */
    storageClass?: pulumi.Input<string>;
    /**
     * Size of each member's volume, a Kubernetes quantity of at least 256Mi. How much data fits is `quotaBackendBytes`, which follows
     * from it: 256Mi by default, 2Gi from 4608Mi on, so take 5Gi where data will grow. The default is for a trial.
     * Changing it to a larger one enlarges the volumes in place, where the storage class can, and then restarts one member at a time if the
     * quota follows; to a smaller one is refused.
     * @default "1Gi"
     */
    storageSize?: string;
    /**
     * Size of the database at which etcd stops writes (alarm NOSPACE, `--quota-backend-bytes`): a Kubernetes quantity of at least
     * 16Mi and less than `storageSize`. A volume that is full before that ends the member instead, so it needs twice the quota
     * (defragmentation, and a member that is sent a whole database, write a second one beside the first) and 512Mi for the log: etcd
     * keeps five files of 64 MB and the next one, and more where the last 10,000 writes (100,000 before 3.6) are larger, which
     * is so when values have more than 25 kB (2.5 kB) in the mean. A volume that needs more than `storageSize` is a warning,
     * and so is a quota above 8Gi, the most that etcd advises.
     * Changing it restarts one member at a time. Below the size of the database it stops writes at once; raised, it needs
     * `etcdctl alarm disarm` where the alarm is on.
     * @default half of what `storageSize` leaves beside those 512Mi, at least a quarter of it, at most 2Gi, etcd's own default
     */
    quotaBackendBytes?: string;
    /**
     * How long etcd keeps what was overwritten or deleted: a whole number of minutes or hours from `5m` to `168h`, or `off`. The leader
     * compacts what is older each time that this has passed, at least once an hour (`--auto-compaction-mode periodic`), but not before
     * it has run that long itself. Without it the database grows with every write. A watcher that is further behind, and a read of an
     * older revision, are told so and must read anew.
     * Changing it restarts one member at a time.
     * @default "1h"
     */
    autoCompaction?: string;
    /**
     * When members give room back to their volumes that their databases do not use any more: a schedule as cron has it (in UTC), or `off`. A
     * CronJob looks then, and does something only where a database is large and mostly empty, or near its quota: one member at a time, the
     * leader last and never while it leads, and nobody while anything is not well. An alarm NOSPACE that history has caused is taken back.
     * Changing it is made in place and restarts nobody.
     * @default "off"
     */
    defragmentation?: string;
    /**
     * Labels of PersistentVolumes made beforehand that the claims shall bind to, e.g. `{"k8s.cloud/storage-type": "ceph-rbd"}`.
     * Changing it is refused.
     * @default none
     */
    storageSelector?: Record<string, string>;
}
