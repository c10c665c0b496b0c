/**
 * What Jobs have in common that `pulumi up` waits for: their failure is that of `pulumi up`, and what they say while they work is shown there
 * (scripts/job/event.sh).
 */
import type * as k8s from "@pulumi/kubernetes";

/** Longest wait of `pulumi up`; the scripts themselves give up sooner, when nothing gets better. */
const TIMEOUT_SECONDS = 1800;

export const AWAITED = {
    // One that failed is run again by the next `pulumi up`.
    "pulumi.com/replaceUnready": "true",
    "pulumi.com/timeoutSeconds": String(TIMEOUT_SECONDS),
};

export const ONE_TRY: Pick<k8s.types.input.batch.v1.JobSpec, "backoffLimit" | "podFailurePolicy"> = {
    // It has its own patience; when it gives up, another try would find the same. This is also the one kind of failure of
    // which Pulumi hears at once.
    backoffLimit: 0,
    // Moved to another node: no failure.
    podFailurePolicy: {
        rules: [{ action: "Ignore", onPodConditions: [{ type: "DisruptionTarget", status: "True" }] }],
    },
};
