/** Scheduling, metadata and overrides for all pods. */
import { RESERVED_PREFIX } from "../../names";
import {
    affinityProblems,
    isAffinity,
    isPod,
    isTolerations,
    podProblems,
    TOLERATION,
    unknownTolerationFields,
} from "../formats/pod";
import { podSpec } from "../formats/pod-spelling";
import { resourcesSetting } from "../formats/resources";
import { EtcdAffinity, EtcdPodSecurity } from "../types/pods";
import { areDistinct, isAnnotationsWithout, isListOf, isObjectName } from "../values/checks";
import { fieldsOf } from "../values/respell";
import {
    ANNOTATIONS,
    BOOLEAN,
    choiceOf,
    LABELS,
    NO_RESTART,
    RESTARTS,
    type Key,
    type Settings,
} from "../values/setting";

const POOL = { matchExpressions: [{ key: "pool", operator: "Exists" }] };
const IN_POOL = { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [POOL] } } };

const affinitySetting = (key: Key) =>
    ({
        kind: "object",
        type: "k8s.types.input.core.v1.Affinity",
        check: isAffinity,
        spelling: podSpec,
        problems: (value: unknown) => affinityProblems(key, value),
        allowed: "a Kubernetes affinity, with nodeAffinity, podAffinity or podAntiAffinity",
        fallback: {},
        examples: [IN_POOL],
    }) as const;

export const PODS = {
    imagePullSecrets: {
        kind: "texts",
        // Server-side apply refuses a name that appears twice.
        check: isListOf(isObjectName, 16, areDistinct),
        allowed: "a list of at most 16 different Secret names",
        fallback: [],
        description: "Pull Secrets for a private registry",
        examples: [["registry"], ["mirror"]],
        change: RESTARTS,
    },
    tolerations: {
        kind: "object",
        type: "pulumi.Input<k8s.types.input.core.v1.Toleration>[]",
        check: isTolerations,
        spelling: fieldsOf(TOLERATION),
        problems: unknownTolerationFields,
        allowed:
            "a list of at most 32 Kubernetes tolerations, with key, operator (Exists or Equal), value, effect or tolerationSeconds",
        fallback: [],
        unset: [],
        description: "Tolerations of the pods",
        examples: [
            [{ key: "dedicated", operator: "Equal", value: "etcd" }],
            [{ key: "dedicated", operator: "Exists" }],
        ],
        change: RESTARTS,
    },
    nodeSelector: {
        ...LABELS,
        description: "Labels of the nodes that the pods may run on",
        details: "A member stays Pending if its volume cannot be attached to a matching node",
        change: RESTARTS,
    },
    priorityClassName: {
        kind: "text",
        check: isObjectName,
        allowed: "the name of a PriorityClass",
        defaultText: "the Kubernetes cluster's default",
        description: "PriorityClass of the pods",
        examples: ["system-cluster-critical", "system-node-critical"],
        change: RESTARTS,
    },
    topologySpread: {
        ...choiceOf(EtcdAffinity),
        type: "EtcdAffinity",
        default: EtcdAffinity.Soft,
        description:
            "Spread members across zones: `soft` (preferred), `hard` (a pod stays Pending rather than skew the spread) or `none`",
        details: "It uses `topology.kubernetes.io/zone`, in addition to `affinity`",
        change: RESTARTS,
    },
    podLabels: {
        ...LABELS,
        description: "Labels of member and Job pods",
        details: "`app` and `k8s-app` are reserved",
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
        details: "They add to `podLabels`. Service mesh injection is disabled unless you enable it here",
        change: RESTARTS,
    },
    memberAnnotations: {
        ...ANNOTATIONS,
        description: "Annotations of the member pods only",
        details: "They add to `podAnnotations`",
        change: RESTARTS,
    },
    memberAffinity: {
        ...affinitySetting("memberAffinity"),
        description: "Kubernetes affinity of the member pods only",
        details: "It is merged into that of `affinity` and `pod`",
        change: RESTARTS,
    },
    jobLabels: {
        ...LABELS,
        description: "Labels of all pods except the members",
        details: "They add to `podLabels`",
        change: NO_RESTART,
    },
    jobAnnotations: {
        ...ANNOTATIONS,
        description: "Annotations of all pods except the members",
        details:
            "They add to `podAnnotations`. Those that pin a node, such as `karpenter.sh/do-not-disrupt`, reach only pods that end",
        change: NO_RESTART,
    },
    jobAffinity: {
        ...affinitySetting("jobAffinity"),
        description: "Kubernetes affinity of all pods except the members",
        details: "It is merged into that of `pod`",
        change: NO_RESTART,
    },
    commonLabels: {
        ...LABELS,
        description: "Additional labels of all objects and pods. PVCs get `pvcLabels` instead",
        details: "`app` and `k8s-app` are reserved. An existing cluster-state ConfigMap keeps its labels",
        change: RESTARTS,
    },
    commonAnnotations: {
        ...ANNOTATIONS,
        check: isAnnotationsWithout(RESERVED_PREFIX),
        allowed: `${ANNOTATIONS.allowed} or pulumi.com/`,
        description: "Annotations of all objects and pods. PVCs get `pvcAnnotations` instead",
        details:
            "The settings for one kind of object take precedence. The two ConfigMaps that the pods write get them only at their creation",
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
        ...choiceOf(EtcdPodSecurity),
        type: "EtcdPodSecurity",
        plain: "decides whether the Job that prepares backup.volume is created",
        default: EtcdPodSecurity.Fixed,
        description:
            "User and group of the pods: `fixed` (65532), or `platform` to let a platform such as OpenShift assign them",
        details: "With `platform`, the Kubernetes cluster must assign a user and an fsGroup",
        change: RESTARTS,
    },
    pod: {
        kind: "object",
        type: "Pod",
        check: isPod,
        spelling: podSpec,
        problems: podProblems,
        allowed: "a partial PodSpec",
        fallback: {},
        description: "Partial PodSpec merged last into all pods. Fields that the scripts depend on are refused",
        details:
            "Maps are merged. Containers, init containers, volumes, environment variables and pull Secrets are merged by name, mounts by path, and host aliases by IP address; other lists are replaced. Additional containers go only into member pods, because they would keep a Job from finishing. Additional init containers and volumes go into all pods. With `automountServiceAccountToken: false`, the containers that run the scripts get a projected token",
        examples: [{ terminationGracePeriodSeconds: 200 }],
        change: RESTARTS,
    },
    preflightChecks: {
        ...BOOLEAN,
        default: true,
        description:
            "Check that the prerequisites exist, that no other stack owns the cluster, and that Kubernetes admits the pods",
        details:
            "The checks also find kept volumes and defective certificates, and use the provider's kubeconfig. Turn them off if one is wrong for your cluster. The command then skips its check of a member's new pod too",
        change: "has no effect on the cluster",
    },
} satisfies Partial<Settings>;
