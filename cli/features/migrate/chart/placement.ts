/** Translates where the chart's pods may run, and how they pull their image, into this program's settings. */
import type {
    V1Affinity,
    V1LabelSelector,
    V1PodAffinity,
    V1PodAffinityTerm,
    V1StatefulSet,
} from "@kubernetes/client-node";

import { selects } from "../../../../components/etcd-cluster/for-cli";
import { podNames } from "./source";

const NODE = "kubernetes.io/hostname";
const ZONE = "topology.kubernetes.io/zone";

interface Placement {
    settings: Record<string, string | object | undefined>;
    /** The rules that are not carried over. Each names the setting that replaces it. */
    dropped: string[];
}

function unlessEmpty<T extends object>(value?: T): T | undefined {
    return Object.values(value ?? {}).some((each) => each !== undefined) ? value : undefined;
}

/** Rules that spread the chart's own pods select them by its labels, so `affinity` and `topologySpread` replace them. */
export function derivePlacement(statefulSet: V1StatefulSet, replicas: number): Placement {
    const { metadata, spec } = statefulSet.spec!.template;
    const { nodeSelector, tolerations, priorityClassName, imagePullSecrets = [] } = spec!;
    const { affinity = {}, topologySpreadConstraints = [], schedulerName, runtimeClassName } = spec!;
    const isOwn = ({ labelSelector }: { labelSelector?: V1LabelSelector }) =>
        labelSelector !== undefined && selects(labelSelector, metadata?.labels ?? {});
    const apart = affinity.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.filter(isOwn) ?? [];
    const spread = topologySpreadConstraints.filter(({ whenUnsatisfiable }) => whenUnsatisfiable === "DoNotSchedule");
    const keys = [...apart, ...spread].map(({ topologyKey }) => topologyKey);
    // The chart shows only that there are nodes for its own number of members.
    const isOnePerNode =
        apart.some(({ topologyKey }) => topologyKey === NODE) && replicas <= podNames(statefulSet).length;
    const others = (rules?: V1PodAffinity) => rulesAboutOthers(rules, isOwn, statefulSet.metadata!.namespace!);
    const memberAffinity: V1Affinity = {
        nodeAffinity: unlessEmpty(affinity.nodeAffinity),
        podAffinity: others(affinity.podAffinity),
    };
    const settings = {
        nodeSelector: unlessEmpty(nodeSelector),
        tolerations: unlessEmpty(tolerations),
        priorityClassName: priorityClassName || undefined,
        imagePullSecrets: unlessEmpty([...new Set(imagePullSecrets.flatMap(({ name }) => name || []))]),
        affinity: isOnePerNode ? "hard" : undefined,
        topologySpread: keys.includes(ZONE) ? "hard" : undefined,
        memberAffinity: unlessEmpty(memberAffinity),
    };
    const dropped = [
        ...[...new Set(keys)]
            .filter((key) => key !== ZONE && !(key === NODE && isOnePerNode))
            .map((key) => `the required spread over ${key} (${key === NODE ? "affinity" : "memberAffinity"})`),
        // In memberAffinity, anti-affinity rules would replace the rule that keeps the members apart.
        others(affinity.podAntiAffinity) && "the anti-affinity to other pods (memberAffinity)",
        schedulerName && schedulerName !== "default-scheduler" && "the schedulerName (pod)",
        runtimeClassName && "the runtimeClassName (pod)",
    ];
    return { settings, dropped: dropped.filter((item): item is string => Boolean(item)) };
}

/** Selects all namespaces. The stack's config cannot hold the empty selector that means the same. */
const ALL_NAMESPACES = { matchExpressions: [{ key: "kubernetes.io/metadata.name", operator: "Exists" }] };

/** Makes a term's namespace explicit. It defaults to that of the term's pod, and the new pods may be in another. */
function withNamespaces(term: V1PodAffinityTerm, namespace: string): V1PodAffinityTerm {
    if (term.namespaceSelector) {
        return { ...term, namespaceSelector: unlessEmpty(term.namespaceSelector) ?? ALL_NAMESPACES };
    }
    return { ...term, namespaces: term.namespaces ?? [namespace] };
}

function rulesAboutOthers(
    rules: V1PodAffinity | undefined,
    isOwn: (term: V1PodAffinityTerm) => boolean,
    namespace: string,
): V1PodAffinity | undefined {
    const anchored = (term: V1PodAffinityTerm) => withNamespaces(term, namespace);
    const required = rules?.requiredDuringSchedulingIgnoredDuringExecution?.filter((term) => !isOwn(term));
    const preferred = rules?.preferredDuringSchedulingIgnoredDuringExecution?.filter(
        ({ podAffinityTerm }) => !isOwn(podAffinityTerm),
    );
    return unlessEmpty({
        requiredDuringSchedulingIgnoredDuringExecution: unlessEmpty(required?.map(anchored)),
        preferredDuringSchedulingIgnoredDuringExecution: unlessEmpty(
            preferred?.map((each) => ({ ...each, podAffinityTerm: anchored(each.podAffinityTerm) })),
        ),
    });
}
