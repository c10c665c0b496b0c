/** Figures and names by which both the scripts and the TypeScript decide. The scripts have no copy: they get them as variables. */
import { STAMP } from "../names";
import { COPY_NAME } from "./entry-points";

/** A data directory needs this much beside its database: two WAL segments of 64 MiB that etcd preallocates, and a margin. */
export const RESERVE_BYTES = 144 * 2 ** 20;

export const POD_CONSTANTS = { RESTORE_OVERHEAD_KB: String(RESERVE_BYTES / 1024), MIGRATION_SNAPSHOT: COPY_NAME };

/** What `kubectl rollout restart` and Reloader put into a pod template to restart its pods. */
export const RESTART_ANNOTATIONS = ["kubectl.kubernetes.io/restartedAt", "reloader.stakater.com/last-reloaded-from"];
export const RESTART_VARIABLE_PREFIX = "STAKATER_";
/** No rollout restarts a member for these annotations, or for a variable with that prefix. */
export const IGNORED_ANNOTATIONS = [...RESTART_ANNOTATIONS, STAMP];

export const JOB_CONSTANTS = {
    IGNORED_ANNOTATIONS: IGNORED_ANNOTATIONS.map((name) => `"${name}"`).join(" "),
    RESTART_VARIABLE_PREFIX,
};

/** Matches all of an etcd version that does not record the promotion of a learner in its database, which new members would copy. */
export const UNJOINABLE_VERSIONS = "3[.]5[.]1?[0-9]";

/** A database of this size is defragmented if this share of it is free. */
export const LARGE_BYTES = 100 * 2 ** 20;
export const FRAGMENTED_SHARE = 0.45;
/** A database that fills this share of its quota is defragmented if that frees the second share of the quota. */
export const NEAR_QUOTA_SHARE = 0.8;
export const LEAST_GAIN_SHARE = 0.1;
/** Above this share of the quota, alarm NOSPACE would return at once. */
export const FULL_SHARE = 0.9;

export const DEFRAGMENTATION_CONSTANTS = {
    LARGE_BYTES: String(LARGE_BYTES),
    FRAGMENTED_SHARE: String(FRAGMENTED_SHARE),
    NEAR_QUOTA_SHARE: String(NEAR_QUOTA_SHARE),
    LEAST_GAIN_SHARE: String(LEAST_GAIN_SHARE),
    FULL_SHARE: String(FULL_SHARE),
};
