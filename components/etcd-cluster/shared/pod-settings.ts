/**
 * Applies the user's pod settings. Every pod template passes through here, so a setting applies to members and Jobs
 * alike. The `pod` overrides are applied last. Selector labels and the fields that the scripts rely on cannot be
 * overridden.
 */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { labelsOf } from "../names";
import type { EtcdOptions } from "../config/options";
import { labelled } from "./metadata";
import { merged } from "./merge";
import { RESERVED_CONTAINERS, RESERVED_INIT_CONTAINERS } from "../config/reserved-names";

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
    const spec = merged(
        withScheduling(options, kind, template.spec) as never,
        overridesFor(options, kind, template.spec),
    );
    return {
        metadata: {
            labels: {
                "app.kubernetes.io/version": options.version,
                ...meshLabels(options),
                ...labelled(options, options.podLabels, component),
                ...labels,
            },
            annotations: {
                ...autoscalerAnnotations(template.spec),
                ...meshAnnotations(options),
                ...options.podAnnotations,
                ...annotations,
            },
        },
        spec: spec as unknown as Spec,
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
function overridesFor({ pod }: EtcdOptions, kind: PodKind, spec: BaseTemplate["spec"]): Record<string, unknown> {
    const { terminationGracePeriodSeconds, containers, initContainers, ...rest } = pod;
    const applicable = (list: unknown, existing: unknown, builtIn: string[], allowsExtra: boolean) =>
        (list as Named[]).filter(
            ({ name }) =>
                (existing as Named[]).some((each) => each.name === name) || (allowsExtra && !builtIn.includes(name)),
        );
    return {
        ...rest,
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

/**
 * The pods opt out of service meshes: members have their own peer TLS and must reach each other before they are Ready,
 * and a sidecar would keep a Job from finishing. Setting any of a mesh's labels or annotations turns off the opt-out
 * for that mesh.
 */
const ISTIO = ["sidecar.istio.io/inject", "istio.io/rev", "istio.io/dataplane-mode"];
const LINKERD = ["linkerd.io/inject"];

const userSetsAny = ({ podLabels, podAnnotations, commonLabels }: EtcdOptions, keys: string[]) =>
    keys.some((key) => [podLabels, podAnnotations, commonLabels].some((map) => map[key] !== undefined));

const meshLabels = (options: EtcdOptions): Record<string, string> =>
    userSetsAny(options, ISTIO) ? {} : { "sidecar.istio.io/inject": "false", "istio.io/dataplane-mode": "none" };

const meshAnnotations = (options: EtcdOptions): Record<string, string> =>
    userSetsAny(options, LINKERD) ? {} : { "linkerd.io/inject": "disabled" };
