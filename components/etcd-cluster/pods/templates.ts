/**
 * Applies the user's pod settings. Every pod template passes through here. The settings for all pods come first, then the
 * `pod` overrides, then those for members or for Jobs only. Selector labels and the fields that the scripts rely on cannot be
 * overridden.
 */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { labelsOf } from "../names";
import type { EtcdOptions } from "../config/options";
import { besideMembers } from "./job-affinity";
import { labelled } from "../shared/metadata";
import { merged } from "./merge";
import { meshOptOut } from "./meshes";
import { RESERVED_CONTAINERS, RESERVED_INIT_CONTAINERS } from "./reserved-names";

type Template = k8s.types.input.core.v1.PodTemplateSpec;
type Spec = k8s.types.input.core.v1.PodSpec;

/** A pod template before the user's settings are applied. Only its leaf values can be Outputs. */
export interface BaseTemplate {
    metadata: { labels: Record<string, string>; annotations?: Record<string, pulumi.Input<string>> };
    spec: Omit<Spec, "containers" | "volumes"> & {
        containers: k8s.types.input.core.v1.Container[];
        volumes: k8s.types.input.core.v1.Volume[];
    };
}

type Named = { name: string };

/** A member runs indefinitely. A Job finishes when its last container exits. */
export type PodKind = "member" | "job";

/** `component` is the value of the `app.kubernetes.io/component` label. */
export function withPodSettings(
    options: EtcdOptions,
    kind: PodKind,
    component: string,
    template: BaseTemplate,
): Template {
    const { labels, annotations } = template.metadata;
    const own = ownSettings(options, kind);
    const spec = [overridesFor(options, kind, template.spec), own.spec].reduce(
        merged,
        withScheduling(options, kind, template.spec) as never,
    );
    const userLabels = labelled(options, own.labels, component);
    const optOut = meshOptOut({ ...userLabels, ...own.annotations });
    return {
        metadata: {
            labels: { "app.kubernetes.io/version": options.version, ...optOut.labels, ...userLabels, ...labels },
            annotations: {
                ...autoscalerAnnotations(template.spec),
                ...optOut.annotations,
                ...own.annotations,
                ...annotations,
            },
        },
        spec: spec as unknown as Spec,
    };
}

/** The user's labels, annotations and affinity for this kind of pod. */
function ownSettings(options: EtcdOptions, kind: PodKind) {
    const [labels, annotations, affinity] =
        kind === "member"
            ? [options.memberLabels, options.memberAnnotations, options.memberAffinity]
            : [options.jobLabels, options.jobAnnotations, options.jobAffinity];
    return {
        labels: { ...options.podLabels, ...labels },
        annotations: { ...options.podAnnotations, ...annotations },
        spec: Object.keys(affinity).length === 0 ? {} : { affinity },
    };
}

/** Adds the scheduling settings and image pull secrets. */
function withScheduling(options: EtcdOptions, kind: PodKind, spec: Spec): Spec {
    const { imagePullSecrets, tolerations, nodeSelector, priorityClassName } = options;
    return {
        ...spec,
        ...(imagePullSecrets.length > 0 && { imagePullSecrets: imagePullSecrets.map((name) => ({ name })) }),
        ...(tolerations.length > 0 && { tolerations }),
        ...(Object.keys(nodeSelector).length > 0 && { nodeSelector }),
        ...(priorityClassName !== undefined && { priorityClassName }),
        ...(kind === "member" && options.topologySpread !== "none" && zoneSpread(options)),
    };
}

/**
 * Spreads the members over zones. If the nodes have no zone label, "soft" has no effect and "hard" leaves the pods
 * Pending.
 */
function zoneSpread({ name, topologySpread }: EtcdOptions): Pick<Spec, "topologySpreadConstraints"> {
    const whenUnsatisfiable = topologySpread === "hard" ? "DoNotSchedule" : "ScheduleAnyway";
    const labelSelector = { matchLabels: labelsOf(name) };
    const topologyKey = "topology.kubernetes.io/zone";
    return { topologySpreadConstraints: [{ maxSkew: 1, topologyKey, whenUnsatisfiable, labelSelector }] };
}

/**
 * The part of `pod` that applies to this pod. Only members get sidecars, which would keep a Job from finishing, and
 * only members need a longer grace period. An override of a built-in container applies to the pods that have it.
 */
function overridesFor(options: EtcdOptions, kind: PodKind, spec: BaseTemplate["spec"]): Record<string, unknown> {
    const { terminationGracePeriodSeconds, containers, initContainers, ...rest } = options.pod;
    const applicable = (list: unknown, existing: unknown, builtIn: string[], allowsExtra: boolean) =>
        (list as Named[]).filter(
            ({ name }) =>
                (existing as Named[]).some((each) => each.name === name) || (allowsExtra && !builtIn.includes(name)),
        );
    return {
        ...rest,
        ...(kind === "job" && rest.affinity !== undefined && { affinity: besideMembers(options, rest.affinity) }),
        ...(containers !== undefined && {
            containers: applicable(containers, spec.containers, RESERVED_CONTAINERS, kind === "member"),
        }),
        ...(initContainers !== undefined && {
            initContainers: applicable(initContainers, spec.initContainers, RESERVED_INIT_CONTAINERS, true),
        }),
        ...(kind === "member" && terminationGracePeriodSeconds !== undefined && { terminationGracePeriodSeconds }),
    };
}

/** Marks the emptyDir volumes as disposable. Otherwise the cluster autoscaler would never remove the node. */
function autoscalerAnnotations({ volumes }: BaseTemplate["spec"]): Record<string, string> {
    const names = volumes.filter(({ emptyDir }) => emptyDir !== undefined).map(({ name }) => name as string);
    return { "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes": names.join() };
}
