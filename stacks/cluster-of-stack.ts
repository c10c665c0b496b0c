/**
 * Pins a stack to its Kubernetes cluster. If the current context changed, `pulumi up` would create a second etcd cluster
 * elsewhere and lose track of the first. So a new stack must name its context, and every stack records its cluster. `refresh` and
 * `destroy` do not run the program; they reuse the provider settings of the last `pulumi up`, which is safe only with a named
 * context.
 */
import * as pulumi from "@pulumi/pulumi";

import { providerSettings, type ProviderSettings } from "../components/etcd-cluster/preflight/provider-settings";
import { targetOf, type Target } from "./kubeconfig";

/** Stored in state. `ambient` means that the stack named no context and used the current one. */
interface RecordedCluster {
    cluster?: string;
    ambient?: true;
}

/** Whether the stack's configuration fixes the cluster, or the program runs in a pod and uses that pod's cluster. */
const isNamed = ({ context, kubeconfig }: ProviderSettings, target?: Target) =>
    context !== undefined || kubeconfig !== undefined || (target !== undefined && target.context === undefined);

const shellQuote = (text: string) => (/^[\w.@:/-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`);

const set = (key: string, value: string) => `pulumi config set ${key} ${value}`;
const contextCommand = (target?: Target) =>
    `  ${set("kubernetes:context", target?.context ? shellQuote(target.context) : "NAME")}`;
const ACCEPTED_CLUSTER_KEY = "stack:kubernetesCluster";

/** The error for a new stack that names no context. */
export function unnamedContextError(target?: Target): string {
    const now = target
        ? `The current context is ${target.context} (${target.server}). To use it:`
        : "Choose a context from your kubeconfig:";
    return [
        "refused, nothing was created: this stack does not name its Kubernetes context. If the current context changed, the next pulumi up would create a second etcd cluster elsewhere.",
        now,
        contextCommand(target),
    ].join("\n");
}

/** The warning for an existing stack that names no context. */
export function unnamedContextWarning(target?: Target): string {
    return `this stack does not name its Kubernetes context, so it uses the current one. On the wrong cluster, pulumi refresh and pulumi destroy would drop its resources from the state. To name the context:\n${contextCommand(target)}`;
}

/** The error if the settings select a cluster other than the recorded one, otherwise undefined. */
export function clusterChangedError(
    recorded: RecordedCluster,
    now: RecordedCluster,
    target?: Target,
): string | undefined {
    // An explicitly named cluster overrides one that was recorded only because it was current.
    if (recorded.cluster === undefined || recorded.cluster === now.cluster || (recorded.ambient && !now.ambient)) {
        return undefined;
    }
    const lead = `refused, nothing was changed: this stack is on the Kubernetes cluster ${recorded.cluster}, but`;
    if (target === undefined) {
        return `${lead} the kubeconfig selects no cluster. Restore the kubeconfig that the stack used, and set kubernetes:context.`;
    }
    return [
        `${lead} ${target.context === undefined ? "this pod runs on" : `context ${target.context} leads to`} ${target.id} (${target.server}). Set the context of the original cluster:`,
        `  ${set("kubernetes:context", "NAME")}`,
        "Or, only if this is the same cluster with a new CA or address:",
        `  ${set(ACCEPTED_CLUSTER_KEY, shellQuote(target.id))}`,
        "To run etcd on the other cluster too, create another stack with pulumi stack init.",
    ].join("\n");
}

/** Records the Kubernetes cluster in state. Its hook refuses a different one. */
class ClusterOfStack extends pulumi.ComponentResource {
    constructor(now: RecordedCluster, target: Target | undefined, accepted: string | undefined) {
        const hook = new pulumi.ResourceHook(
            "kubernetes-cluster",
            async ({ oldInputs, newInputs }) => {
                const error =
                    accepted === target?.id && accepted
                        ? undefined
                        : clusterChangedError(oldInputs as RecordedCluster, newInputs as RecordedCluster, target);
                if (error !== undefined) {
                    throw new Error(error);
                }
            },
            { onDryRun: true },
        );
        super("etcd:stacks:KubernetesCluster", "kubernetes", { ...now }, { hooks: { beforeUpdate: [hook] } });
        this.registerOutputs({});
    }
}

/**
 * Calls `create` with options that delay the resource until the Kubernetes cluster is verified. Throws a pulumi.RunError if
 * `stack:kubernetesCluster` names a different cluster.
 */
export function onClusterOfStack<T extends pulumi.Resource>(create: (opts: pulumi.ComponentResourceOptions) => T): T {
    const settings = providerSettings();
    const target = targetOf(settings);
    const accepted = pulumi.runtime.getConfig(ACCEPTED_CLUSTER_KEY) || undefined;
    if (accepted !== undefined && target !== undefined && accepted !== target.id) {
        throw new pulumi.RunError(
            `${ACCEPTED_CLUSTER_KEY} is ${accepted}, but the selected Kubernetes cluster is ${target.id} (${target.server}). Nothing was changed. Set kubernetes:context to the right cluster, or remove the key (pulumi config rm ${ACCEPTED_CLUSTER_KEY}).`,
        );
    }
    const named = isNamed(settings, target);
    const record = new ClusterOfStack(
        { cluster: target?.id, ...(!named && { ambient: true as const }) },
        target,
        accepted,
    );
    // Depending on the component itself would not wait: the SDK waits for a component's children, and this one has none.
    const dependsOn = record.urn.apply(() => []);
    if (named) {
        return create({ dependsOn });
    }
    const created = create({ dependsOn, hooks: { beforeCreate: [refuseUnnamed(target)] } });
    // The URN resolves only if the hook did not refuse, so a new stack does not get both messages.
    created.urn.apply(() => void pulumi.log.warn(unnamedContextWarning(target), record));
    return created;
}

/** Runs only on create, so existing stacks get the warning instead. */
function refuseUnnamed(target?: Target): pulumi.ResourceHook {
    return new pulumi.ResourceHook(
        "kubernetes-cluster-named",
        async () => {
            throw new Error(unnamedContextError(target));
        },
        { onDryRun: true },
    );
}
