/** Finds pod specs in a stack's resources. In a preview any value may be unknown, and reading one skips the rest of the rule. */

export interface Container {
    name: string;
    image?: string;
    resources?: { requests?: Record<string, unknown>; limits?: Record<string, unknown> };
    env?: { name: string; value?: unknown; valueFrom?: unknown }[];
}

export interface LoadBalancerService {
    metadata?: { annotations?: Record<string, string> };
    spec?: { type?: string; loadBalancerSourceRanges?: string[]; loadBalancerClass?: string };
}

export type Properties = Record<string, unknown>;

interface PodSpec {
    containers?: Container[];
    initContainers?: Container[];
}

interface PodTemplate {
    metadata?: { labels?: Record<string, string> };
    spec?: PodSpec;
}

interface Workload {
    metadata?: { name?: string; namespace?: string; labels?: Record<string, string> };
    spec?: PodSpec & {
        replicas?: number;
        selector?: { matchLabels?: Record<string, string> };
        template?: PodTemplate;
        jobTemplate?: { spec?: { template?: PodTemplate } };
    };
    /** A PodTemplate has this instead of `spec`. */
    template?: PodTemplate;
}

const KINDS = /^kubernetes:(apps|batch|core)\/v1:(StatefulSet|Deployment|DaemonSet|CronJob|Job|Pod|PodTemplate)$/;

export function workloadOf(type: string, props: Properties): Workload | undefined {
    return KINDS.test(type) ? (props as Workload) : undefined;
}

export function containersOf(workload: Workload = {}): Container[] {
    const template = workload.template ?? workload.spec?.template ?? workload.spec?.jobTemplate?.spec?.template;
    const spec = template?.spec ?? workload.spec;
    return [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])];
}

export const hasVariable = (workload: Workload, variable: string): boolean =>
    containersOf(workload).some(({ env }) => env?.some(({ name }) => name === variable));

export const isStatefulSet = (type: string) => type === "kubernetes:apps/v1:StatefulSet";
export const isDisruptionBudget = (type: string) => type === "kubernetes:policy/v1:PodDisruptionBudget";

const namespaceOf = ({ metadata }: Workload): string => metadata?.namespace ?? "default";

/** Whether the PodDisruptionBudget selects the StatefulSet's pods. */
export function covers(budget: Properties, set: Workload): boolean {
    const selector = Object.entries((budget as Workload).spec?.selector?.matchLabels ?? {});
    const labels = set.spec?.template?.metadata?.labels ?? {};
    const sameNamespace = namespaceOf(budget) === namespaceOf(set);
    return sameNamespace && selector.length > 0 && selector.every(([name, value]) => labels[name] === value);
}

/** Whether the CronJob is the backup CronJob of this StatefulSet. */
export function backsUp(cronJob: Properties, set: Workload): boolean {
    const sameNamespace = namespaceOf(cronJob) === namespaceOf(set);
    const { app, "k8s-app": cluster } = (cronJob as Workload).metadata?.labels ?? {};
    return sameNamespace && app === "etcd-backup" && cluster === set.metadata?.labels?.["k8s-app"];
}
