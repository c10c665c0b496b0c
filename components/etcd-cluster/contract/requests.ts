/** What Pulumi and the command request of the pods. Each has its own ConfigMap, which the pods only read. */
import type { Safety } from "../../../backup-restore/contract";

/** `ORDINAL NONCE` recovers from that member's data. `ORDINAL NONCE FILE` restores a snapshot file on its volume. */
export type RecoveryRequest = string;

/** The annotations of Pulumi's ConfigMap, `NAME-recovery`. Pods of several versions read them, so they must never be renamed. */
export interface PulumiRequest {
    /** The size for a bootstrap. It is always set, so it also shows that the ConfigMap was read. */
    "etcd-cluster/size-at-formation": string;
    /** The UIDs of the cluster-state ConfigMaps in which a cluster may bootstrap, or `none`: the stack's first, and that of `confirmEmptyCluster`. */
    "etcd-cluster/bootstrap-in"?: string;
    /** The desired minor version, such as 3.6. Members that run a newer one start a downgrade. */
    "etcd-cluster/etcd-minor": string;
    "etcd-cluster/recover-from"?: RecoveryRequest;
    /** With `recoverSnapshot`, the UID of the only cluster-state ConfigMap in which `recover-from` counts. */
    "etcd-cluster/restore-in"?: string;
    /** The value of `confirmKeptVolumes`: the PVCs whose data this stack may take over. */
    "etcd-cluster/kept-volumes"?: string;
    /** The value of `acceptVolumes`. A new one starts a recovery from the newest of the volumes that are fenced after a rollback. */
    "etcd-cluster/accept-volumes"?: string;
    /** The UID of the cluster-state ConfigMap. No pod reads it. A change reruns the rollout, which reports a bootstrap that is not permitted. */
    "etcd-cluster/cluster-state"?: string;
    /** The value of `confirmStorageMigration`. No pod reads it. A change reruns the check of the storage. */
    "etcd-cluster/storage-migration"?: string;
}

/** The data of the command's ConfigMap, `NAME-recovery-command`, which Pulumi does not know. */
export interface CommandRequest {
    request: RecoveryRequest;
    /** The request counts only while Pulumi's ConfigMap has this resourceVersion. Versions never return, so neither does a request. */
    "valid-for": string;
    /** Pulumi's request when this one was written, or empty. That request never counts again. */
    supersedes: string;
    /** The Unix time by which a recovery must have begun. The member checks it too. A restore is bound by its Job. */
    expires?: string;
    /** For a restore, `SOURCE@CLUSTER_ID` as the Job published it with the plan that the user confirmed. */
    confirmation?: string;
    /** What the user asked for. The same command continues this request instead of creating another. No pod reads this or what follows. */
    purpose: string;
    /** For a restore, the name of its source. */
    backup?: string;
    /** The path of a snapshot file on the machine that ran the command. */
    file?: string;
    /** Set if the user asked for the source's users. */
    users?: "source";
    /** Where a restore keeps the keys that it replaces. */
    safety?: Safety;
}
