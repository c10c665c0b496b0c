// Volumes and database size.
import type * as pulumi from "@pulumi/pulumi";

export interface StorageArgs {
    /**
     * StorageClass of the volumes.
     * Changing it moves one member at a time to a new volume, and needs `confirmStorageMigration`.
     * @default the Kubernetes cluster's default class
     */
    storageClass?: pulumi.Input<string>;
    /**
     * Size of each member's volume, a Kubernetes quantity of at least 256Mi. It determines the default `quotaBackendBytes`: 256Mi
     * for 1Gi, and 2Gi from 4608Mi up. The default suits a trial; use 5Gi if the data will grow.
     * Changing it expands the volumes in place if the StorageClass allows that, then restarts one member at a time if the quota
     * changes. Shrinking needs `confirmStorageMigration`.
     * @default "1Gi"
     */
    storageSize?: pulumi.Input<string>;
    /**
     * Database size at which etcd raises the NOSPACE alarm and rejects writes (`--quota-backend-bytes`): a Kubernetes quantity of
     * at least 16Mi and less than `storageSize`. A full volume crashes the member, so the volume needs 512Mi for the WAL plus
     * twice the quota, because defragmentation and snapshots from the leader write a second copy of the database. The preview
     * warns if `storageSize` is too small for that, or if the quota exceeds etcd's recommended maximum of 8Gi.
     * Changing it restarts one member at a time. A quota below the database size stops writes at once. After raising it, clear an
     * active alarm with `etcdctl alarm disarm`.
     * @default half of (`storageSize` minus 512Mi), at least a quarter of `storageSize`, at most 2Gi
     */
    quotaBackendBytes?: pulumi.Input<string>;
    /**
     * How long etcd keeps old revisions: a whole number of minutes or hours from `5m` to `168h`, or `off`. The leader compacts
     * once per period and at least hourly (`--auto-compaction-mode periodic`), starting after it has run for one full period.
     * A count such as `1000 revisions` keeps that many instead, and compacts every five minutes (`--auto-compaction-mode revision`).
     * With `off`, the database grows with every write. Watches and reads of a compacted revision fail, and the client must read
     * the current state.
     * Changing it restarts one member at a time.
     * @default "1h"
     */
    autoCompaction?: pulumi.Input<string>;
    /**
     * Labels of existing PersistentVolumes that the PVCs must bind to, such as `{"k8s.cloud/storage-type": "ceph-rbd"}`.
     * Changing it moves one member at a time to a new volume, and needs `confirmStorageMigration`.
     * @default none
     */
    storageSelector?: pulumi.Input<Record<string, pulumi.Input<string>>>;
    /**
     * Confirms that the members give up their volumes and move to ones with the current `storageClass`, `storageSelector` and
     * `storageSize`. The preview prints the value. Unset it afterwards.
     * Changing it recreates the StatefulSet without stopping its pods, and replaces one member's volume at a time.
     * It cannot be an Output, because it decides whether the migration's Jobs are created.
     * @default none
     */
    confirmStorageMigration?: string;
    /**
     * Additional labels of the members' PVCs. `app` and `k8s-app` are reserved. A PVC that replaces a lost one gets them with the
     * next rollout.
     * Changing it restarts no members.
     * @default none
     */
    pvcLabels?: pulumi.Input<Record<string, pulumi.Input<string>>>;
    /**
     * Annotations of the members' PVCs, applied like `pvcLabels`. The volumes exist by then, so a provisioner does not see them.
     * Changing it restarts no members.
     * @default none
     */
    pvcAnnotations?: pulumi.Input<Record<string, pulumi.Input<string>>>;
    /**
     * Delete the PVCs, and so the data, together with the StatefulSet: by `pulumi destroy`, but also by `kubectl delete`.
     * Changing it restarts no members.
     * @default false
     */
    deletePvcsOnDestroy?: pulumi.Input<boolean>;
}
