/**
 * Applies the user's pod settings. Every pod template passes through here. The settings for all pods come first, then the
 * `pod` overrides, then those for members or for Jobs only. Selector labels and the fields that the scripts rely on cannot be
 * overridden.
 */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { CONTRACT, CONTRACT_VERSION } from "../../contract/version";
import { labelsOf } from "../../names";
import { meshOptOut } from "../../settings/checks/meshes";
import { RESERVED_CONTAINERS, RESERVED_INIT_CONTAINERS } from "../../settings/checks/pod-reserved-names";
import type { Options, OptionsIn } from "../../settings/options";
import { labelled } from "../shared/metadata";
import { resolverSettings } from "./dns";
import { affinityOfJobs } from "./job-affinity";
import { merged } from "./merge";
import { TOKEN_MOUNT, tokenVolume } from "./volumes";

type Template = k8s.types.input.core.v1.PodTemplateSpec;
type Spec = k8s.types.input.core.v1.PodSpec;
type Container = k8s.types.input.core.v1.Container;

/** A pod template before the user's settings are applied. Only its leaf values can be Outputs. */
export interface BaseTemplate {
    metadata: { labels: Record<string, string>; annotations?: Record<string, pulumi.Input<string>> };
    spec: Omit<Spec, "containers" | "volumes"> & {
        containers: Container[];
        volumes: k8s.types.input.core.v1.Volume[];
    };
}

type Named = { name: string };

const POD_KEYS = [
    ...(["commonLabels", "commonAnnotations", "podLabels", "podAnnotations", "pod"] as const),
    ...(["imagePullSecrets", "tolerations", "nodeSelector", "priorityClassName"] as const),
    ...(["imagePullPolicy", "toolboxImage", "helperResources", "clusterDomain"] as const),
];
type PodOptions = OptionsIn<typeof POD_KEYS>;

export const MEMBER_POD_KEYS = [
    ...POD_KEYS,
    "memberLabels",
    "memberAnnotations",
    "memberAffinity",
    "affinity",
    "topologySpread",
] as const;

export const JOB_POD_KEYS = [...POD_KEYS, "jobLabels", "jobAnnotations", "jobAffinity"] as const;
export type JobPodOptions = OptionsIn<typeof JOB_POD_KEYS>;

export function memberTemplate(options: OptionsIn<typeof MEMBER_POD_KEYS>, { metadata, spec }: BaseTemplate): Template {
    const { memberLabels: labels, memberAnnotations: annotations, memberAffinity: affinity, pod } = options;
    const spread = { ...spec, ...(options.topologySpread !== "none" && spreadConstraints(options)) };
    return withPodSettings(options, "etcd", { metadata, spec: spread }, { labels, annotations, affinity, pod });
}

/** Only members get sidecars, which would keep a Job from finishing, and only members need a longer grace period. */
export function jobTemplate(options: JobPodOptions, component: string, template: BaseTemplate): Template {
    const { jobLabels: labels, jobAnnotations } = options;
    const annotations = DEPLOYMENTS.includes(component) ? withoutNodePins(jobAnnotations) : jobAnnotations;
    const pod = {
        ...options.pod,
        terminationGracePeriodSeconds: undefined,
        containers: options.pod.containers?.filter(({ name }) => RESERVED_CONTAINERS.includes(name)),
        affinity: affinityOfJobs(options),
    };
    return withPodSettings(options, component, template, { labels, annotations, affinity: {}, pod });
}

/** The components whose pods never end. */
const DEPLOYMENTS = ["archiver", "backup-metrics"];

/** The annotations with which Karpenter and the cluster autoscaler keep a pod's node until the pod ends. */
const NODE_PINS = [
    "karpenter.sh/do-not-disrupt=true",
    "karpenter.sh/do-not-evict=true",
    "cluster-autoscaler.kubernetes.io/safe-to-evict=false",
];

const withoutNodePins = (annotations: Record<string, string>): Record<string, string> =>
    Object.fromEntries(Object.entries(annotations).filter(([key, value]) => !NODE_PINS.includes(`${key}=${value}`)));

/** The user's settings for one kind of pod. */
interface OwnSettings {
    labels: Record<string, string>;
    annotations: Record<string, string>;
    affinity: object;
    pod: { containers?: Named[]; initContainers?: Named[] };
}

/** `component` is the value of the `app.kubernetes.io/component` label. */
function withPodSettings(
    options: PodOptions,
    component: string,
    { metadata, spec }: BaseTemplate,
    own: OwnSettings,
): Template {
    const { automountServiceAccountToken: mayAutomount = true } = options.pod;
    const base = { ...(mayAutomount ? spec : withoutAutomount(spec)), ...resolverSettings(options) };
    const overrides = [
        applicableTo(spec, own.pod),
        Object.keys(own.affinity).length === 0 ? {} : { affinity: own.affinity },
    ];
    const labels = labelled(options, { ...options.podLabels, ...own.labels }, component);
    const annotations = { ...options.commonAnnotations, ...options.podAnnotations, ...own.annotations };
    const optOut = meshOptOut({ ...labels, ...annotations });
    return {
        metadata: {
            labels: {
                "app.kubernetes.io/version": options.images.version,
                ...optOut.labels,
                ...labels,
                ...metadata.labels,
            },
            annotations: {
                ...autoscalerAnnotations(spec),
                ...optOut.annotations,
                ...annotations,
                ...metadata.annotations,
                [CONTRACT]: String(CONTRACT_VERSION),
            },
        },
        spec: overrides.reduce(merged, withScheduling(options, base) as never) as unknown as Spec,
    };
}

/** Replaces the token that Kubernetes mounts into every container with a projected one, for the containers that run a script. */
function withoutAutomount(spec: BaseTemplate["spec"]): Spec {
    if (spec.automountServiceAccountToken === false) {
        return spec;
    }
    const withToken = (container: Container): Container => {
        const mounts = container.volumeMounts as k8s.types.input.core.v1.VolumeMount[];
        const runsScript = mounts.some(({ mountPath }) => mountPath === "/scripts");
        return runsScript ? { ...container, volumeMounts: [...mounts, TOKEN_MOUNT] } : container;
    };
    return {
        ...spec,
        automountServiceAccountToken: false,
        initContainers: (spec.initContainers as Container[]).map(withToken),
        containers: spec.containers.map(withToken),
        volumes: [...spec.volumes, tokenVolume()],
    };
}

function withScheduling(options: PodOptions, spec: Spec): Spec {
    const { imagePullSecrets, tolerations, nodeSelector, priorityClassName } = options;
    return {
        ...spec,
        ...(imagePullSecrets.length > 0 && { imagePullSecrets: imagePullSecrets.map((name) => ({ name })) }),
        ...(tolerations.length > 0 && { tolerations }),
        ...(Object.keys(nodeSelector).length > 0 && { nodeSelector }),
        ...(priorityClassName !== undefined && { priorityClassName }),
    };
}

/**
 * Spreads the members over zones. If the nodes have no zone label, "soft" has no effect and "hard" leaves the pods
 * Pending.
 *
 * A preference for a zone can outweigh the preferred anti-affinity, and put a second member on a node while a busy node has none. The
 * constraint for nodes prevents that. It must stay a preference: otherwise a member whose local volume shares a node would stay
 * Pending after a restart, once another node is added.
 */
function spreadConstraints({
    name,
    affinity,
    topologySpread,
}: Options<"affinity" | "topologySpread">): Pick<Spec, "topologySpreadConstraints"> {
    const constraint = (topologyKey: string, whenUnsatisfiable: string) => ({
        maxSkew: 1,
        topologyKey,
        whenUnsatisfiable,
        labelSelector: { matchLabels: labelsOf(name) },
    });
    const zones = constraint(
        "topology.kubernetes.io/zone",
        topologySpread === "hard" ? "DoNotSchedule" : "ScheduleAnyway",
    );
    const nodes = constraint("kubernetes.io/hostname", "ScheduleAnyway");
    return { topologySpreadConstraints: affinity === "soft" && topologySpread === "soft" ? [zones, nodes] : [zones] };
}

/** An override of a built-in container applies only to the pods that have it. */
function applicableTo(spec: BaseTemplate["spec"], pod: OwnSettings["pod"]): Record<string, unknown> {
    const applicable = (list: Named[] | undefined, existing: unknown, builtIn: string[]) =>
        list?.filter(({ name }) => !builtIn.includes(name) || (existing as Named[]).some((each) => each.name === name));
    return {
        ...pod,
        // The value true must not give a token to a pod that has none by default.
        automountServiceAccountToken: undefined,
        containers: applicable(pod.containers, spec.containers, RESERVED_CONTAINERS),
        initContainers: applicable(pod.initContainers, spec.initContainers, RESERVED_INIT_CONTAINERS),
    };
}

/** Marks the emptyDir volumes as disposable. Otherwise the cluster autoscaler would never remove the node. */
function autoscalerAnnotations({ volumes }: BaseTemplate["spec"]): Record<string, string> {
    const names = volumes.filter(({ emptyDir }) => emptyDir !== undefined).map(({ name }) => name as string);
    return { "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes": names.join() };
}
