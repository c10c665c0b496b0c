/**
 * Makes a stack name its Kubernetes context. `refresh` and `destroy` do not run the program, so the component's pin cannot stop
 * them. They reuse the provider settings of the last `pulumi up`, which without a context follow the current one.
 */
import * as pulumi from "@pulumi/pulumi";

import {
    explicitProviderOf,
    providerSettingsOf,
    quoted,
    resourceHook,
    targetOf,
    withHooks,
    type Target,
} from "../components/etcd-cluster/for-stacks";

const contextCommand = (target?: Target): string =>
    `  pulumi config set kubernetes:context ${target?.context ? quoted(target.context) : "NAME"}`;

export function unnamedContextError(target?: Target): string {
    const now = target
        ? `The current context is ${target.context} (${target.server}). To use it:`
        : "Choose a context from your kubeconfig:";
    return [
        "refused, nothing was created: this stack does not name its Kubernetes context. If the current context changed, pulumi refresh and pulumi destroy would act on another cluster.",
        now,
        contextCommand(target),
    ].join("\n");
}

export function unnamedContextWarning(target?: Target): string {
    return `this stack does not name its Kubernetes context, so it uses the current one. On the wrong cluster, pulumi refresh and pulumi destroy would drop its resources from the state. To name the context:\n${contextCommand(target)}`;
}

/** The current context's cluster. Undefined if the stack or a provider names one, or if the program uses the cluster of its pod. */
async function readUnnamed(resource: pulumi.Resource): Promise<{ target?: Target } | undefined> {
    const settings = explicitProviderOf(resource) ? undefined : await providerSettingsOf(resource);
    if (settings === undefined || (settings.context ?? settings.kubeconfig) !== undefined) {
        return undefined;
    }
    const target = targetOf(settings);
    return target !== undefined && target.context === undefined ? undefined : { target };
}

/** Calls `create` with options that refuse a new resource if the stack names no context. An existing one gets a warning. */
export function withNamedContext<T extends pulumi.Resource>(
    create: (opts: pulumi.ComponentResourceOptions) => T,
    opts: pulumi.ComponentResourceOptions,
): T {
    const refuse = resourceHook("kubernetes-cluster-named", async () => {
        const unnamed = await readUnnamed(created);
        if (unnamed) {
            throw new Error(unnamedContextError(unnamed.target));
        }
    });
    // The provider may be inherited from a parent, so only the resource knows it.
    const created = create(withHooks(opts, { beforeCreate: [refuse] }));
    // The URN resolves only if the hook did not refuse, so a new stack does not get both messages.
    created.urn.apply(async () => {
        const unnamed = await readUnnamed(created);
        if (unnamed) {
            await pulumi.log.warn(unnamedContextWarning(unnamed.target), created);
        }
    });
    return created;
}
