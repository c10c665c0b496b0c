/**
 * The codes by which programs know what a pod is doing. A status has a sentence for people, and then the line
 * `reason-code: CODE [FIELD=VALUE]`. It appears in the pod's report, its termination message and its readiness probe's events.
 */

/** The codes that a member's scripts report. Jobs of other versions match their prefixes, so a code must never be renamed. */
export const POD_CODES = [
    "crash-corrupt",
    "crash-disk",
    "crash-flag",
    "crash-inconsistent",
    "crash-memory",
    "crash-unknown",
    "crash-version",
    "held-generation",
    "held-other-namespace",
    "held-quarantine",
    "held-rolled-back",
    "leaving",
    "queued",
    "refused-clone",
    "refused-other-cluster",
    "restoring",
    "starting",
    "unready-cannot-leave",
    "unready-certificate",
    "unready-disk",
    "unready-generation",
    "unready-no-leader",
    "unready-password",
    "unready-password-unusable",
    "unready-scaled-down",
    "unready-unknown-user",
    "unready-v2-password",
    "unready-v2-user",
    "wait-all-empty",
    "wait-api",
    "wait-bootstrap",
    "wait-bootstrap-stuck",
    "wait-existing-cluster",
    "wait-expansion",
    "wait-name-conflict",
    "wait-quorum",
    "wait-recovery",
    "wait-recovery-blocked",
    "wait-recovery-without-data",
    "wait-version",
    "wait-voters",
    "wait-volume-full",
    "wait-volume-unusable",
] as const;

/** The number of members, from the termination message of a rollout. One that changed only the clients has none. */
export function parseRolloutSize(message: string): number | undefined {
    const size = /^reason-code: rolled-out replicas=(\d+)$/m.exec(message)?.[1];
    return size === undefined ? undefined : Number(size);
}
