/**
 * Pins a stack to its Kubernetes cluster. If the current context changed, `pulumi up` would create a second etcd cluster
 * elsewhere and lose track of the first. So a new stack must name its context, and every stack records its cluster. `refresh` and
 * `destroy` do not run the program; they reuse the provider settings of the last `pulumi up`, which is safe only with a named
 * context.
 */
import * as pulumi from "@pulumi/pulumi";

import {
    explicitProviderOf,
    providerSettingsOf,
    quoted,
    resourceHook,
    unknownOutput,
    withHooks,
    type ProviderSettings,
} from "../components/etcd-cluster/for-stacks";
import { targetOf, type Target } from "../components/etcd-cluster/for-cli";
import { PIN_TYPE, type ConfigLayout } from "./records";

/** The pin's inputs in the stack's state. `ambient` means that the stack named no context and used the current one. */
interface RecordedCluster {
    cluster?: string;
    ambient?: true;
}

/** Whether the stack's configuration fixes the cluster, or the program runs in a pod and uses that pod's cluster. */
const isNamed = ({ context, kubeconfig }: ProviderSettings, target?: Target) =>
    context !== undefined || kubeconfig !== undefined || (target !== undefined && target.context === undefined);

const setCommand = (key: string, value: string) => `pulumi config set ${key} ${value}`;
const contextCommand = (target?: Target) =>
    `  ${setCommand("kubernetes:context", target?.context ? quoted(target.context) : "NAME")}`;
const ACCEPTED_CLUSTER_KEY = "stack:kubernetesCluster";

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

export function unnamedContextWarning(target?: Target): string {
    return `this stack does not name its Kubernetes context, so it uses the current one. On the wrong cluster, pulumi refresh and pulumi destroy would drop its resources from the state. To name the context:\n${contextCommand(target)}`;
}

/** The error if the settings select a cluster other than the recorded one, otherwise undefined. */
export function clusterChangedError(
    recorded: RecordedCluster,
    now: RecordedCluster,
    target?: Target,
    isExplicit = false,
): string | undefined {
    // An explicitly named cluster overrides one that was recorded only because it was current.
    if (recorded.cluster === undefined || recorded.cluster === now.cluster || (recorded.ambient && !now.ambient)) {
        return undefined;
    }
    const lead = `refused, nothing was changed: this stack is on the Kubernetes cluster ${recorded.cluster}, but`;
    if (target === undefined) {
        return `${lead} the kubeconfig selects no cluster. Restore the kubeconfig that the stack used${isExplicit ? "" : ", and set kubernetes:context"}.`;
    }
    return [
        `${lead} ${target.context === undefined ? "this pod runs on" : `context ${target.context} leads to`} ${target.id} (${target.server}). Set the context of the original cluster:`,
        isExplicit
            ? "  in your program, as the provider's context or kubeconfig"
            : `  ${setCommand("kubernetes:context", "NAME")}`,
        "Or, only if this is the same cluster with a new CA or address:",
        `  ${setCommand(ACCEPTED_CLUSTER_KEY, quoted(target.id))}`,
        "To run etcd on the other cluster too, create another stack with pulumi stack init.",
    ].join("\n");
}

/** The cluster that the provider of the pinned resource selects. */
interface Selected extends RecordedCluster {
    target?: Target;
    isExplicit: boolean;
    /** True in a preview that does not know the kubeconfig yet. The update always knows it. */
    isUnknown: boolean;
}

async function readSelected(resource: pulumi.Resource): Promise<Selected> {
    const isExplicit = explicitProviderOf(resource) !== undefined;
    const settings = await providerSettingsOf(resource);
    const target = settings && targetOf(settings);
    return {
        target,
        isExplicit,
        isUnknown: isExplicit && settings === undefined && pulumi.runtime.isDryRun(),
        cluster: target?.id,
        ambient: isExplicit || settings === undefined || isNamed(settings, target) ? undefined : true,
    };
}

/** The error if the stack must not use the selected cluster. `accepted` is the value of ACCEPTED_CLUSTER_KEY. */
export function refusalOf(recorded: RecordedCluster, selected: Selected, accepted?: string): string | undefined {
    const { target, isExplicit, isUnknown } = selected;
    if (isUnknown || (accepted !== undefined && accepted === target?.id)) {
        return undefined;
    }
    if (accepted !== undefined && target !== undefined) {
        return `${ACCEPTED_CLUSTER_KEY} is ${accepted}, but the selected Kubernetes cluster is ${target.id} (${target.server}). Nothing was changed. Select the right cluster, or remove the key (pulumi config rm ${ACCEPTED_CLUSTER_KEY}).`;
    }
    return clusterChangedError(recorded, selected, target, isExplicit);
}

/** Records the Kubernetes cluster in state. Its hook refuses a different one. */
class ClusterOfStack extends pulumi.ComponentResource {
    constructor(selected: Promise<Selected>, layout: ConfigLayout) {
        const accepted = pulumi.runtime.getConfig(ACCEPTED_CLUSTER_KEY) || undefined;
        const hook = resourceHook("kubernetes-cluster", async ({ oldInputs = {} }) => {
            const error = refusalOf(oldInputs, await selected, accepted);
            if (error !== undefined) {
                throw new Error(error);
            }
        });
        const inputs = {
            ...layout,
            cluster: selected.then(({ cluster, isUnknown }) => (isUnknown ? unknownOutput() : cluster)),
            ambient: selected.then(({ ambient }) => ambient),
            // Hooks run only if an input changes, so a wrong value of ACCEPTED_CLUSTER_KEY must change one.
            mismatch: selected.then(({ cluster = accepted }) => (cluster === accepted ? undefined : accepted)),
        };
        super(PIN_TYPE, "kubernetes", inputs, { hooks: { beforeCreate: [hook], beforeUpdate: [hook] } });
        this.registerOutputs({});
    }
}

const CANNOT_PIN =
    "this stack is not pinned to its Kubernetes cluster, because the program cannot read the cluster from the provider's settings. If they change, pulumi up may create a second etcd cluster elsewhere. To pin the stack, give the provider a kubeconfig and a context.";

/** Calls `create` with options that delay the resource until the Kubernetes cluster of its provider is verified. */
export function onClusterOfStack<T extends pulumi.Resource>(
    create: (opts: pulumi.ComponentResourceOptions) => T,
    opts: pulumi.ComponentResourceOptions = {},
    layout: ConfigLayout = {},
): T {
    // The provider may be inherited from a parent, so only the resource knows it.
    let onCreated: (resource: pulumi.Resource) => void;
    const selected = new Promise<pulumi.Resource>((resolve) => (onCreated = resolve)).then(readSelected);
    const record = new ClusterOfStack(selected, layout);
    // Depending on the component itself would not wait: the SDK waits for a component's children, and this one has none.
    const { dependsOn } = pulumi.mergeOptions(opts, { dependsOn: record.urn.apply(() => []) });
    const created = create(withHooks({ ...opts, dependsOn }, { beforeCreate: [refuseUnnamed(selected)] }));
    onCreated!(created);
    // The URN resolves only if the hook did not refuse, so a new stack does not get both messages.
    created.urn.apply(async () => {
        const { ambient, target, isExplicit, isUnknown } = await selected;
        if (ambient) {
            await pulumi.log.warn(unnamedContextWarning(target), record);
        } else if (isExplicit && !isUnknown && target === undefined) {
            await pulumi.log.warn(CANNOT_PIN, record);
        }
    });
    return created;
}

/** A hook that refuses a stack without a named context. It runs only on create, so existing stacks get the warning instead. */
function refuseUnnamed(selected: Promise<Selected>): pulumi.ResourceHook {
    return resourceHook("kubernetes-cluster-named", async () => {
        const { ambient, target } = await selected;
        if (ambient) {
            throw new Error(unnamedContextError(target));
        }
    });
}
