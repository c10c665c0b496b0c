/** Copies the pod of a suspended Job, which the program publishes as a template. */
import type { V1Job, V1PodTemplateSpec } from "@kubernetes/client-node";

/** Kubernetes adds these labels to the pod template of a Job, and refuses them in another Job. */
const CONTROLLER_LABEL = /^(batch\.kubernetes\.io\/)?(controller-uid|job-name)$/;

export function copyPodTemplate(job: V1Job): V1PodTemplateSpec {
    const { metadata, spec } = structuredClone(job.spec!.template);
    const labels = Object.entries(metadata?.labels ?? {}).filter(([key]) => !CONTROLLER_LABEL.test(key));
    return { metadata: { ...metadata, labels: Object.fromEntries(labels) }, spec };
}
