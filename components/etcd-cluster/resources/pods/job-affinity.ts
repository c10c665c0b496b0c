/** The affinity of the Jobs: `jobAffinity`, and the part of `pod.affinity` that they inherit. */
import type { V1Affinity } from "@kubernetes/client-node";

import { labelsOf } from "../../names";
import { resolved, type Options } from "../../settings/options";
import { selects } from "../../util/label-selector";
import { labelled } from "../shared/metadata";
import { merged } from "./merge";

export function affinityOfJobs(options: Options<"pod" | "jobAffinity">): unknown {
    const { pod, jobAffinity } = options;
    if (pod.affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution === undefined) {
        return Object.keys(jobAffinity).length === 0 ? pod.affinity : merged({ ...pod.affinity }, { ...jobAffinity });
    }
    return resolved(options, ["commonLabels", "podLabels", "memberLabels"], (plain) =>
        merged({ ...besideMembers(plain, pod.affinity!) }, { ...jobAffinity }),
    );
}

/** Drops required anti-affinity to the members. It is meant to spread them, and leaves a Job no node if each has a member. */
function besideMembers(
    options: Options<"commonLabels" | "podLabels" | "memberLabels">,
    affinity: V1Affinity,
): V1Affinity {
    const { requiredDuringSchedulingIgnoredDuringExecution: required, ...preferred } = affinity.podAntiAffinity ?? {};
    if (!Array.isArray(required)) {
        return affinity;
    }
    const labels = labelled(
        options,
        { ...options.podLabels, ...options.memberLabels, ...labelsOf(options.name) },
        "etcd",
    );
    const kept = required.filter(({ labelSelector }) => !labelSelector || !selects(labelSelector, labels));
    const terms = kept.length === 0 ? {} : { requiredDuringSchedulingIgnoredDuringExecution: kept };
    return { ...affinity, podAntiAffinity: { ...preferred, ...terms } };
}
