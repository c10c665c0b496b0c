/** Scheduling, metadata and overrides for all pods. */
import { areDistinct, isListOf, isObjectName, isOneOf } from "../values/checks";
import { ANNOTATIONS, LABELS, NO_RESTART, RESTARTS, type Key, type Settings } from "../values/setting";
import { fieldsOf } from "../values/respell";
import { EtcdAffinity, EtcdPodSecurity } from "../types/pods";
import { podSpec } from "../formats/pod-spelling";
import { resourcesSetting } from "../formats/resources";
import {
    affinityProblems,
    isAffinity,
    isPod,
    isTolerations,
    podProblems,
    TOLERATION,
    unknownTolerationFields,
} from "../formats/pod";

const affinitySetting = (key: Key) =>
    ({
        kind: "object",
        check: isAffinity,
        spelling: podSpec,
        problems: (value: unknown) => affinityProblems(key, value),
        allowed: "a Kubernetes affinity, with nodeAffinity, podAffinity or podAntiAffinity",
        defaultText: "none",
        fallback: {},
    }) as const;

export const PODS = {
    imagePullSecrets: {
        kind: "texts",
        // Server-side apply refuses a name that appears twice.
        check: isListOf(isObjectName, 16, areDistinct),
        allowed: "a list of at most 16 different Secret names",
        defaultText: "none",
        fallback: [],
        description: "Pull Secrets for a private registry",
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
        fallback: [],
        unset: [],
        description: "Tolerations of the pods",
        change: RESTARTS,
    },
    nodeSelector: {
        ...LABELS,
        description: "Labels of the nodes that the pods may run on",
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
        description:
            "Spread members across zones: `soft` (preferred), `hard` (a pod stays Pending rather than skew the spread) or `none`",
        change: RESTARTS,
    },
    podLabels: {
        ...LABELS,
        description: "Labels of member and Job pods",
        change: RESTARTS,
    },
    podAnnotations: {
        ...ANNOTATIONS,
        description: "Annotations of member and Job pods",
        change: RESTARTS,
    },
    memberLabels: {
        ...LABELS,
        description: "Labels of the member pods only",
        change: RESTARTS,
    },
    memberAnnotations: {
        ...ANNOTATIONS,
        description: "Annotations of the member pods only",
        change: RESTARTS,
    },
    memberAffinity: {
        ...affinitySetting("memberAffinity"),
        description: "Kubernetes affinity of the member pods only",
        change: RESTARTS,
    },
    jobLabels: {
        ...LABELS,
        description: "Labels of all pods except the members",
        change: NO_RESTART,
    },
    jobAnnotations: {
        ...ANNOTATIONS,
        description: "Annotations of all pods except the members",
        change: NO_RESTART,
    },
    jobAffinity: {
        ...affinitySetting("jobAffinity"),
        description: "Kubernetes affinity of all pods except the members",
        change: NO_RESTART,
    },
    commonLabels: {
        ...LABELS,
        description: "Additional labels of all objects and pods. PVCs get `pvcLabels` instead",
        change: RESTARTS,
    },
    helperResources: {
        ...resourcesSetting("helperResources"),
        defaultText: "requests of 50m or 100m CPU and 64Mi to 256Mi memory; memory limits from 128Mi up to etcd's",
        fallback: {},
        description: "Requests and limits of init containers and Jobs. Omitted values keep their defaults",
        change: RESTARTS,
    },
    podSecurity: {
        kind: "text",
        plain: "decides whether the Job that prepares backup.volume is created",
        check: isOneOf(Object.values(EtcdPodSecurity)),
        allowed: "fixed or platform",
        default: EtcdPodSecurity.Fixed,
        description:
            "User and group of the pods: `fixed` (65532), or `platform` to let a platform such as OpenShift assign them",
        change: RESTARTS,
    },
    pod: {
        kind: "object",
        check: isPod,
        spelling: podSpec,
        problems: podProblems,
        allowed: "a partial PodSpec",
        defaultText: "none",
        fallback: {},
        description: "Partial PodSpec merged last into all pods. Fields that the scripts depend on are refused",
        change: RESTARTS,
    },
} satisfies Partial<Settings>;
