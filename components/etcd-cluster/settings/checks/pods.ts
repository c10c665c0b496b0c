import { conflict, requestsAboveLimits, reservedLabels, warning, type FeatureCheck } from "./findings";
import { meshWarnings } from "./meshes";
import { podRefusals } from "./pod-overrides";

export const POD_CHECKS: FeatureCheck[] = [
    conflict(["pod"], podRefusals),
    conflict(["helperResources"], ({ helperResources }) => requestsAboveLimits("helperResources", helperResources)),
    ...(["podLabels", "memberLabels", "jobLabels", "commonLabels"] as const).map((key) =>
        conflict([key], (options) => reservedLabels(key, options[key])),
    ),
    // The program cannot tell whether the platform assigns a user.
    warning(
        ["pod"],
        ({ podSecurity, pod }) =>
            podSecurity === "platform" &&
            pod.securityContext === undefined &&
            "podSecurity is platform: the Kubernetes cluster must assign a user and an fsGroup to the pods, as OpenShift does. Otherwise no pod starts (CreateContainerConfigError); in that case set podSecurity to fixed.",
    ),
    warning(["podLabels", "podAnnotations", "jobLabels", "jobAnnotations"], meshWarnings),
];
