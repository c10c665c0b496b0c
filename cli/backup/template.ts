/** The suspended Jobs that the program publishes as templates. */
import type { V1Job, V1PodTemplateSpec } from "@kubernetes/client-node";

import { REFRESHING_UPDATE } from "../../components/etcd-cluster/for-cli";
import { isContinuous } from "../archive/pod";
import { takesRequests } from "../cluster/versions";
import { findObject, type View } from "../cluster/view";
import { Refusal } from "../support/errors";

/** Kubernetes adds these labels to the pod template of a Job, and refuses them in another Job. */
const CONTROLLER_LABEL = /^(batch\.kubernetes\.io\/)?(controller-uid|job-name)$/;

export function copyPodTemplate(job: V1Job): V1PodTemplateSpec {
    const { metadata, spec } = structuredClone(job.spec!.template);
    const labels = Object.entries(metadata?.labels ?? {}).filter(([key]) => !CONTROLLER_LABEL.test(key));
    return { metadata: { ...metadata, labels: Object.fromEntries(labels) }, spec };
}

/** A suspended Job looks unfinished, so cleanup tools delete it. Programs from before recovery requests published none. */
export function describeMissingTemplates(view: View): string | undefined {
    const { backup, backupList, restoreTemplate, safetyTemplate, replayTemplate } = view.cluster.names;
    if (!findObject(view, "ConfigMap", backup) || !takesRequests(view)) {
        return undefined;
    }
    const needed = [backupList, restoreTemplate, safetyTemplate, ...(isContinuous(view) ? [replayTemplate] : [])];
    const missing = needed.filter((name) => !findObject(view, "Job", name));
    return missing.length > 0 ? `A restore needs suspended Jobs that do not exist: ${missing.join(", ")}.` : undefined;
}

export function refuseWithoutTemplates(view: View): void {
    const problem = describeMissingTemplates(view);
    if (problem) {
        throw new Refusal(problem, REFRESHING_UPDATE);
    }
}
