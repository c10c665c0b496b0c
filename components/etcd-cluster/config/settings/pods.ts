/** Scheduling, metadata and overrides for all pods. */
import { EtcdAffinity, EtcdPodSecurity } from "../../args";
import { annotations, labels, resources } from "../normalize/maps";
import { podSpec } from "../normalize/pod";
import { fieldsOf } from "../normalize/respell";
import {
    areDistinct,
    isAnnotations,
    isBoolean,
    isLabels,
    isListOf,
    isObjectName,
    isOneOf,
    isResources,
} from "../validation/checks";
import { unknownResources } from "../validation/fields";
import { isPod, isTolerations, TOLERATION, unknownPodFields, unknownTolerationFields } from "../validation/pod-shape";
import { ANNOTATIONS, LABELS, QUANTITIES, RESTARTS, type Settings } from "./setting";

const GUIDE = "docs/production.md";

export const PODS = {
    imagePullSecrets: {
        kind: "texts",
        // Server-side apply refuses a name that appears twice.
        check: isListOf(isObjectName, 16, areDistinct),
        allowed: "a list of at most 16 different Secret names",
        defaultText: "none",
        option: ({ imagePullSecrets = [] }) => imagePullSecrets,
        description: "Pull Secrets for a [private registry](docs/production.md#private-registries)",
        example: { "imagePullSecrets[0]": "registry" },
        change: RESTARTS,
    },
    tolerations: {
        kind: "object",
        check: isTolerations,
        spelling: fieldsOf(TOLERATION),
        problems: unknownTolerationFields,
        allowed:
            "a list of at most 32 Kubernetes tolerations, with key, operator (Exists or Equal), value, effect or tolerationSeconds",
        defaultText: "none",
        option: ({ tolerations = [] }) => tolerations,
        unset: [],
        description: `Tolerations of the pods, for example for [dedicated nodes](${GUIDE}#dedicated-nodes)`,
        change: RESTARTS,
    },
    nodeSelector: {
        kind: "object",
        check: isLabels,
        spelling: labels,
        allowed: LABELS,
        defaultText: "none",
        option: ({ nodeSelector = {} }) => nodeSelector,
        description: `Labels of the [nodes](${GUIDE}#dedicated-nodes) that the pods may run on`,
        change: RESTARTS,
    },
    priorityClassName: {
        kind: "text",
        check: isObjectName,
        allowed: "the name of a PriorityClass",
        defaultText: "the Kubernetes cluster's default",
        description: "PriorityClass of the pods",
        change: RESTARTS,
    },
    topologySpread: {
        kind: "text",
        check: isOneOf(Object.values(EtcdAffinity)),
        allowed: "soft, hard or none",
        default: EtcdAffinity.Soft,
        description: `Spread members across [zones](${GUIDE}#zones): \`soft\` (preferred), \`hard\` (a pod stays Pending rather than skew the spread) or \`none\``,
        change: RESTARTS,
    },
    podLabels: {
        kind: "object",
        check: isLabels,
        spelling: labels,
        allowed: LABELS,
        defaultText: "none",
        option: ({ podLabels = {} }) => podLabels,
        description: "Additional labels of the pods",
        change: RESTARTS,
    },
    podAnnotations: {
        kind: "object",
        check: isAnnotations,
        spelling: annotations,
        allowed: ANNOTATIONS,
        defaultText: "none",
        option: ({ podAnnotations = {} }) => podAnnotations,
        description: `Annotations of the pods. They can also enable [service mesh injection](${GUIDE}#service-meshes), which is off by default`,
        change: RESTARTS,
    },
    commonLabels: {
        kind: "object",
        check: isLabels,
        spelling: labels,
        allowed: LABELS,
        defaultText: "none",
        option: ({ commonLabels = {} }) => commonLabels,
        description: `[Additional labels](${GUIDE}#labels-and-annotations) of all objects and pods. PVCs get \`pvcLabels\` instead`,
        change: RESTARTS,
    },
    helperResources: {
        kind: "object",
        check: isResources,
        spelling: resources,
        problems: (value) => unknownResources("helperResources", value),
        allowed: QUANTITIES,
        defaultText: "requests of 10m to 100m CPU and 16Mi to 128Mi memory; memory limits of 128Mi to 1Gi",
        option: ({ helperResources = {} }) => helperResources,
        description: `[Requests and limits](${GUIDE}#resource-quotas) of init containers and Jobs. Omitted values keep their defaults`,
        change: RESTARTS,
    },
    podSecurity: {
        kind: "text",
        plain: "decides whether the Job that prepares backup.volume is created",
        check: isOneOf(Object.values(EtcdPodSecurity)),
        allowed: "fixed or platform",
        default: EtcdPodSecurity.Fixed,
        description: `User and group of the pods: \`fixed\` (65532), or \`platform\` to let a platform such as [OpenShift](${GUIDE}#openshift) assign them`,
        change: RESTARTS,
    },
    pod: {
        kind: "object",
        check: isPod,
        spelling: podSpec,
        problems: unknownPodFields,
        allowed: "a partial PodSpec",
        defaultText: "none",
        option: ({ pod = {} }) => pod,
        description: `[Partial PodSpec](${GUIDE}#pod-overrides) merged last into all pods, for sidecars, volumes, host aliases or security contexts. Fields that the scripts depend on are refused`,
        change: RESTARTS,
    },
    preflightChecks: {
        kind: "boolean",
        check: isBoolean,
        allowed: "true or false",
        default: true,
        description:
            "Check that the namespace exists and that Kubernetes [admits the pods](docs/troubleshooting.md#kubernetes-refuses-a-pod). Turn it off if a check is wrong for your cluster",
        change: "has no effect on the cluster",
    },
} satisfies Partial<Settings>;
