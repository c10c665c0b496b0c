// Disaster recovery.
import type * as pulumi from "@pulumi/pulumi";

export interface RecoveryArgs {
    /**
     * After a permanent loss of quorum, the ordinal of the member to recover from. It restarts as a one-member cluster, and the
     * others rejoin with empty data. Refused while the cluster has a quorum. The request runs once: unset it afterwards, and set
     * it again for another recovery.
     * Changing it restarts only the member that it names.
     * It cannot be an Output, because it decides whether the restore Job is created.
     * @default none
     */
    recoverFrom?: number;
    /**
     * With `recoverFrom`, what to restore instead of using that member's data. `backup:latest` is the newest verified backup in
     * the store of `backup`, `backup:2026-11-27T03:00:00Z` the newest one at or before that UTC time, and `backup:NAME` a
     * specific one. Any other value names a snapshot file in the root directory of that member's volume. A new value is a new
     * request.
     * Changing it restarts only the member that `recoverFrom` names.
     * It cannot be an Output, because it decides whether the restore Job is created.
     * @default none
     */
    recoverSnapshot?: string;
    /**
     * Allows `recoverSnapshot` to roll a serving cluster back to a backup. Without it, `pulumi up` changes nothing and prints the
     * value to set. The value names the backup and the cluster ID, so it works only once. Client writes are stopped and a safety
     * backup is taken first.
     * Changing it restarts etcd on all members if it confirms a rollback.
     * @default none
     */
    confirmRollback?: pulumi.Input<string>;
    /**
     * Confirms that all volumes were rolled back on purpose, so that the fenced members start on them. Writes after the volume
     * snapshots were taken are lost. Use any new value, such as a date; a value that was already set when a member was fenced has
     * no effect. Not needed while the cluster has a quorum, because a rolled-back member is then replaced.
     * Changing it restarts only fenced members.
     * @default none
     */
    acceptVolumes?: pulumi.Input<string>;
    /**
     * Confirms that a stack whose volumes and cluster-state ConfigMap are gone starts again without data. Without it, `pulumi up`
     * fails and prints the value to set. The value names the new ConfigMap, so it works only once.
     * Changing it restarts no members.
     * @default none
     */
    confirmEmptyCluster?: pulumi.Input<string>;
    /**
     * Confirms that a new stack continues with the data that `pulumi destroy` has kept. Without it, the preview stops and prints
     * the value to set. The value names the PVCs by their UIDs, so it works for no others. Root gets this stack's password.
     * Changing it restarts only members that wait for it.
     * @default none
     */
    confirmKeptVolumes?: pulumi.Input<string>;
}
