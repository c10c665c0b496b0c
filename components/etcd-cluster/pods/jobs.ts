/**
 * Settings of the Jobs that `pulumi up` waits for. If such a Job fails, `pulumi up` fails. Its progress is shown
 * through events (scripts/job/event.sh).
 */
import type * as k8s from "@pulumi/kubernetes";

/** How long `pulumi up` waits at most. The scripts give up sooner if they see no progress. */
const TIMEOUT_SECONDS = 1800;

export const AWAITED = {
    // The next `pulumi up` reruns a failed Job.
    "pulumi.com/replaceUnready": "true",
    "pulumi.com/timeoutSeconds": String(TIMEOUT_SECONDS),
};

export const ONE_TRY: Pick<k8s.types.input.batch.v1.JobSpec, "backoffLimit" | "podFailurePolicy"> = {
    // The scripts retry by themselves, so a second pod would fail in the same way. Exceeding the backoff limit is also
    // the only failure that Pulumi notices immediately.
    backoffLimit: 0,
    // An evicted pod does not count as a failure.
    podFailurePolicy: {
        rules: [{ action: "Ignore", onPodConditions: [{ type: "DisruptionTarget", status: "True" }] }],
    },
};
