/** Checks whether a Prometheus selects the PodMonitors and the PrometheusRule. Otherwise not even EtcdNotWatched can fire. */
import type { KubernetesObject, V1LabelSelector } from "@kubernetes/client-node";

import { METRICS_PORT, REFRESHING_UPDATE, selects } from "../../../components/etcd-cluster/for-cli";
import type { Cluster } from "../../cluster/cluster";
import { findObject, type View } from "../../cluster/view";
import { printable, quoted } from "../../terminal/output";

type Labels = Record<string, string>;

/** For each kind of ours, the fields of a Prometheus that select its objects and their namespaces. */
const SELECTORS = {
    PodMonitor: { objects: "podMonitorSelector", namespaces: "podMonitorNamespaceSelector" },
    PrometheusRule: { objects: "ruleSelector", namespaces: "ruleNamespaceSelector" },
} as const;

type Kind = keyof typeof SELECTORS;
type Field = (typeof SELECTORS)[Kind]["objects" | "namespaces"];

interface Prometheus extends KubernetesObject {
    spec: Partial<Record<Field, V1LabelSelector>>;
}

/** A NetworkPolicy as kubectl prints it. The client library's type renames the field `from`. */
export interface IngressPolicy {
    spec?: { ingress?: { from?: { namespaceSelector?: V1LabelSelector }[]; ports?: { port?: number | string }[] }[] };
}

/** What the selectors are compared with. */
interface Ours {
    cluster: Cluster;
    objects: KubernetesObject[];
    /** The labels that `monitoring.labels` cannot override. */
    fixedLabels: Labels;
    /** Undefined if the Namespace cannot be read. */
    namespaceLabels?: Labels;
}

const OUR_KINDS = "podmonitors.monitoring.coreos.com,prometheusrules.monitoring.coreos.com";
const PROMETHEUSES = "prometheuses.monitoring.coreos.com";
const NAME_LABEL = "kubernetes.io/metadata.name";
const MANUAL = "See docs/monitoring.md, 'No metrics arrive'.";

/** The checklist's item about alerts. There is none only if a Prometheus was seen to select them. */
export async function readAlertsItem(view: View, policy?: IngressPolicy): Promise<string | undefined> {
    const { cluster } = view;
    const dashboard = findObject(view, "ConfigMap", cluster.names.dashboard);
    if (!dashboard) {
        return "Enable alerts: set monitoring.";
    }
    try {
        const [objects, prometheuses, namespace] = await Promise.all([
            cluster.list<KubernetesObject>(OUR_KINDS, `--selector=k8s-app=${cluster.name}`),
            listPrometheuses(cluster, monitoringNamespaceOf(policy)),
            cluster.get<KubernetesObject>("namespace", cluster.namespace).catch(() => undefined),
        ]);
        const fixedLabels = dashboard.metadata?.labels ?? {};
        return alertsItem(
            { cluster, objects, fixedLabels, namespaceLabels: namespace?.metadata?.labels },
            prometheuses,
        );
    } catch (error) {
        const { message } = error as Error;
        return message.includes("doesn't have a resource type")
            ? `Make the alerts work: the Prometheus operator is not installed. ${MANUAL}`
            : unverified(printable(message.split("\n")[0]!));
    }
}

const unverified = (reason: string): string =>
    `Check that Prometheus has loaded the alerts, which the doctor cannot see (${reason}). ${MANUAL}`;

/** The namespace from which the NetworkPolicy admits scrapes. */
function monitoringNamespaceOf(policy?: IngressPolicy): string | undefined {
    const peers = (policy?.spec?.ingress ?? [])
        .filter(({ ports }) => ports?.some(({ port }) => port === METRICS_PORT))
        .flatMap(({ from }) => from ?? []);
    return peers.map(({ namespaceSelector }) => requiredLabels(namespaceSelector)[NAME_LABEL]).find(Boolean);
}

/** Those in `monitoringNamespace` come first. A user who may not list all namespaces may still list that one. */
async function listPrometheuses(cluster: Cluster, monitoringNamespace?: string): Promise<Prometheus[]> {
    const all = await cluster.list<Prometheus>(PROMETHEUSES, "--all-namespaces").catch(async (error: Error) => {
        const some = monitoringNamespace
            ? await cluster.list<Prometheus>(PROMETHEUSES, `--namespace=${monitoringNamespace}`).catch(() => [])
            : [];
        if (some.length === 0) {
            throw error;
        }
        return some;
    });
    const rank = ({ metadata }: Prometheus) => Number(metadata?.namespace !== monitoringNamespace);
    return all.sort((a, b) => rank(a) - rank(b));
}

function alertsItem(ours: Ours, prometheuses: Prometheus[]): string | undefined {
    const { cluster, objects } = ours;
    const missing = Object.keys(SELECTORS).find((kind) => !objects.some((object) => object.kind === kind));
    if (missing) {
        return cluster.adapt(`Create the missing ${missing}, without which no alert works: ${REFRESHING_UPDATE}`);
    }
    if (prometheuses.length === 0) {
        return `Make the alerts work: no Prometheus selects them, because there is no Prometheus object. ${MANUAL}`;
    }
    const matching = prometheuses.filter((prometheus) => ignoredObjects(prometheus, objects).length === 0);
    if (matching.some((prometheus) => watchesNamespace(prometheus, ours) === true)) {
        return undefined;
    }
    if (matching.some((prometheus) => watchesNamespace(prometheus, ours) === undefined)) {
        return unverified(`cannot read the labels of namespace ${cluster.namespace}`);
    }
    const watching = prometheuses.find((prometheus) => watchesNamespace(prometheus, ours) !== false);
    return `Make the alerts work: no Prometheus selects them. ${remedy(watching ?? prometheuses[0]!, ours)}`;
}

/** An omitted selector matches no object. */
const ignoredObjects = ({ spec }: Prometheus, objects: KubernetesObject[]): KubernetesObject[] =>
    objects.filter(({ kind, metadata }) => {
        const selector = spec[SELECTORS[kind as Kind].objects];
        return !selector || !selects(selector, metadata?.labels ?? {});
    });

/** Undefined if that depends on labels that cannot be read. An omitted selector matches only the namespace of Prometheus. */
function watchesNamespace({ metadata, spec }: Prometheus, { cluster, namespaceLabels }: Ours): boolean | undefined {
    const answers = Object.values(SELECTORS).map(({ namespaces }) => {
        const selector = spec[namespaces];
        if (!selector) {
            return metadata?.namespace === cluster.namespace;
        }
        const keys = [
            ...Object.keys(selector.matchLabels ?? {}),
            ...(selector.matchExpressions ?? []).map(({ key }) => key),
        ];
        const isKnown = namespaceLabels !== undefined || keys.every((key) => key === NAME_LABEL);
        return isKnown ? selects(selector, { ...namespaceLabels, [NAME_LABEL]: cluster.namespace }) : undefined;
    });
    if (answers.includes(false)) {
        return false;
    }
    return answers.includes(undefined) ? undefined : true;
}

/** What would make this Prometheus select our objects. A command comes last, so that it can be copied. */
function remedy(prometheus: Prometheus, ours: Ours): string {
    const { cluster, objects, fixedLabels } = ours;
    const name = `Prometheus ${prometheus.metadata?.namespace}/${prometheus.metadata?.name}`;
    const sentences: string[] = [];
    if (watchesNamespace(prometheus, ours) === false) {
        sentences.push(
            `The podMonitorNamespaceSelector and ruleNamespaceSelector of ${name} must match namespace ${cluster.namespace}.`,
        );
    }
    const ignored = ignoredObjects(prometheus, objects);
    if (ignored.length === 0) {
        return sentences.join(" ");
    }
    const labels: Labels = {};
    for (const { kind, metadata } of ignored) {
        Object.assign(labels, requiredLabels(prometheus.spec[SELECTORS[kind as Kind].objects], metadata?.labels));
    }
    const relabeled = objects.map(({ kind, metadata }) => ({
        kind,
        metadata: { labels: { ...metadata?.labels, ...labels, ...fixedLabels } },
    }));
    if (ignoredObjects(prometheus, relabeled).length > 0) {
        sentences.push(
            `No label that monitoring.labels can add matches both the podMonitorSelector and the ruleSelector of ${name}. ${MANUAL}`,
        );
    } else {
        const commands = Object.entries(labels).map(
            ([key, value]) => `pulumi config set --path ${quoted(`monitoring.labels["${key}"]`)} ${quoted(value)}`,
        );
        sentences.push(
            `Set the labels that ${name} selects: ${cluster.adapt([...commands, "pulumi up"].join(" && "))}`,
        );
    }
    return printable(sentences.join(" "));
}

/** The labels that the selector asks for, except those that `present` satisfies. */
function requiredLabels(
    { matchLabels = {}, matchExpressions = [] }: V1LabelSelector = {},
    present: Labels = {},
): Labels {
    const fromExpressions = matchExpressions
        .filter((each) => ["In", "Exists"].includes(each.operator) && !selects({ matchExpressions: [each] }, present))
        .map(({ key, values }): [string, string] => [key, values?.[0] ?? "true"]);
    const required = [...fromExpressions, ...Object.entries(matchLabels)];
    return Object.fromEntries(required.filter(([key, value]) => present[key] !== value));
}
