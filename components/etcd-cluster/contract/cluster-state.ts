/**
 * The data of the cluster-state ConfigMap, `NAME-formation`, which the pods write through scripts/lib/cluster-state.sh. Pods of
 * several versions share it during an upgrade, so a key must never be renamed or change its meaning. A number in a key is an ordinal.
 */
import type { RecoveryRequest } from "./requests";

export type ClusterState = BootstrapState & RecoveryState & MaintenanceState & AccessState;

interface BootstrapState {
    /** How many members bootstrap the cluster. The first pod copies it from the request ConfigMap. */
    initialClusterSize?: `${number}`;
    /** A random suffix of the cluster token, so that no two bootstraps share IDs. Older clusters have none. */
    formation?: string;
    /**
     * The volume before the bootstrap: `empty NONCE`; `started NONCE`, if a first start may have used it; `data IDENTITY` with this
     * cluster's data; or `foreign IDENTITY` with another's. A destroyed stack's volume adds `GENERATION TIME` until it is taken over.
     */
    [key: `member-${number}`]: `${"empty" | "started" | "data" | "foreign"} ${string}` | undefined;
    /** The rollout has permitted the bootstrap of a stack with a store: that has no backups of this name, or `backup.check` is off. */
    surveyed?: "yes";
    /** The cluster ID in hex, or `unknown`. Any value means that the cluster has bootstrapped, and must not do so again. */
    formed?: string;
    /** `IDENTITY CLUSTER_ID` of the destroyed stack's cluster that this stack continues, as its first chosen volume recorded it. */
    kept?: string;
    /** The recovery generation of the chosen volumes: `first`, or a hash of the request. */
    "kept-generation"?: string;
    /** With `joinExisting`, how many members of the joined cluster remain. It is written before the first new member starts. */
    "old-members"?: `${number}`;
}

/** The request that started a recovery also identifies the resulting recovery generation. */
interface RecoveryState {
    /** A pod has claimed this request, and is carrying it out. */
    "recovery-begun"?: RecoveryRequest;
    /** The last completed recovery. */
    recovered?: RecoveryRequest;
    /** `REQUEST|PREVIOUS_REQUEST: ID ...`: the members when the leader corrected `recovered`. They adopt the new generation. */
    "recovered-members"?: string;
    /** A quorum vetoed this request, it has expired, or it is older than the cluster state. Only a confirmed rollback overrides that. */
    "recovery-refused"?: RecoveryRequest;
    /** `REQUEST: REASON`, or empty: why the request is blocked. The rollout and restore Jobs report it. */
    "recovery-hold"?: string;
    /** The user confirmed this restore of a serving cluster, and client writes are stopped. Members stop without a veto period. */
    rollback?: RecoveryRequest;
    /** `CLUSTER_ID/GENERATION,...`: the data that rollbacks have replaced, newest first. Members may delete it, but the first only once that rollback is completed and saved. */
    "rolled-back"?: string;
    /**
     * `NONCE file`, or `NONCE store KEY=VALUE ...`: the member of that request keeps the data that it replaces, until that is saved there.
     * The values are what the members reported before they stopped; see backup-restore/restore/safety.ts.
     */
    "safety-copy"?: string;
    /** `NONCE WHERE`: that data is now in `backup:NAME` or in a local `file`, or was `lost` with its volume. */
    "safety-saved"?: string;
    /** The volume was empty while this request was pending. If all are, there is no veto period. */
    [key: `empty-${number}`]: RecoveryRequest | undefined;
    /** Whether the revisions have reached 10^14, which decides where those of a restore begin. `low` is recorded only after a restore. */
    revisions?: "high" | "low";
    /** The IDs that this cluster had before its recoveries from a member's data, newest first. Their backups and archives are its own. */
    "previous-cluster-ids"?: string;
    /** `ID:UNIX_TIME ...`: the IDs that recoveries and restores have replaced, newest first, and when. Retention covers their backups. */
    "replaced-clusters"?: string;
    /** `MEMBER_ID EPOCH`: the volume's latest epoch. A volume with a lower epoch was rolled back. */
    [key: `epoch-${number}`]: `${string} ${number}` | undefined;
    /** `NONCE REVISION`: the volume was rolled back, `acceptVolumes` accepts it, and its database has that revision. */
    [key: `accepted-${number}`]: `${string} ${number}` | undefined;
}

interface MaintenanceState {
    /** `VERSION HOLDER`, or `VERSION`: who is disrupting a member. That is a rollout, a defragmentation, a replacement or the command. */
    lock?: string;
    /** `ORDINAL HOLDER`, or empty: that member is to restart etcd inside its pod, as long as the holder has the lock. */
    restart?: string;
    /** A hash of the last completed rollout's settings, apart from `clients`. While it matches, a change to `clients` needs only a quorum. */
    "rolled-out"?: string;
    /** The ordinal that is being rebuilt after corruption. Only one is rebuilt at a time. */
    repair?: `${number}` | "";
    /**
     * `waiting ORDINAL EVIDENCE SECONDS DELAY`: for how long that member has been seen to be lost. The evidence is a hash that
     * changes when the delay must start again. Or `blocked ORDINAL CODE TEXT`: why it is not replaced.
     */
    replacement?: `${"waiting" | "blocked"} ${number} ${string}` | "";
    /** The last replacement, with `ORDINAL PVC_UID TIME`. It is recorded before anything is deleted. */
    replaced?: `${"begun" | "done"} ${number} ${string} ${number}` | "";
    /** `TIME BYTES CLUSTER_ID`: the size of the current keys. Only the command writes and reads it. */
    reclaimed?: string;
    /** The minor version that etcd agreed to downgrade to, `not begun: ERROR`, or empty. */
    downgrade?: string;
    /** The member's storage version during a downgrade, or empty. */
    [key: `storage-${number}`]: string | undefined;
    /** Whether the member may hold v2 data, which blocks an upgrade to 3.6. */
    [key: `v2-${number}`]: "served" | "unchecked" | "none" | "unreadable" | `detected${string}` | "" | undefined;
    /** The value of `confirmStorageMigration` while that migration has started and not finished, or empty. */
    "storage-migration"?: string;
    /** The old PersistentVolumes whose reclaim policy was `Delete`, and becomes that again when the migration ends. */
    "retained-volumes"?: string;
    /** Whether the PVCs may have labels or annotations that a rollout applied. */
    "pvc-metadata"?: "applied" | "";
    /** The `tlsKeyAlgorithm` and `tlsLifetime` that cert-manager last issued. A rollout after both were unset waits for the defaults. */
    "certificate-settings"?: string;
}

interface AccessState {
    /** The scripts created the root user, so it is not an unknown user. */
    root?: "made";
    /** `HASH USER ...`, or empty: the client users that were last applied. */
    logins?: string;
    /** The recovery generation in which they were applied, or empty. */
    "logins-recovered"?: string;
    /** etcd's auth revision at that time, or empty if it is unknown. Recovered data with a lower one lacks a change to the users. */
    "logins-revision"?: `${number}` | "";
    /** `CHECKSUM ...`: of etcd's auth revision, and then of each user's declaration. The rollout skips these users. */
    "users-applied"?: string;
    /** `pending` while access is being taken away, and then a unique value. */
    revoked?: string;
    /** The member's etcd has started since that value of `revoked`, so no stream of the old access is open there. */
    [key: `revoked-${number}`]: string | undefined;
    /** A hash of the rotation of the root password that `revoked` covers, or empty. */
    rotated?: string;
}
