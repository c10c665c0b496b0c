/**
 * Pins the component to its Kubernetes cluster. With another kubeconfig or current context, `pulumi up` would create a second etcd
 * cluster elsewhere and lose track of the first. The pin is an input of the component, so Pulumi deletes it after every object.
 */
import * as pulumi from "@pulumi/pulumi";

import type { Context } from "../../resources/shared/context";
import { known } from "../../util/awaiting";
import { resourceHook } from "../../util/hooks";
import { targetOf, type Target } from "../../util/kubernetes-target";
import { quoted } from "../../util/quoted";
import { unknownOutput } from "../../util/sdk-internals";
import { hasEngine } from "../api/connect";
import { explicitProviderOf, providerSettingsOf, providerValuesOf } from "../api/provider-settings";
import type { Extension } from "../engine/extension";

/** A comma-separated list of IDs, because each component of a program may be on another cluster. */
const ACCEPTED_KEY = "stack:kubernetesCluster";

/** Recorded while the settings select no cluster. A stack of format 7 or earlier has no record at all. */
const NO_CLUSTER = "none";

const CANNOT_PIN =
    "this stack is not pinned to its Kubernetes cluster, because the program cannot read the cluster from the provider's settings. If they change, pulumi up may create a second etcd cluster elsewhere. To pin the stack, give the provider a kubeconfig and a context.";

const NO_KUBECONFIG =
    "refused, nothing was changed: etcd needs a Kubernetes cluster, but the kubeconfig selects no cluster. Check KUBECONFIG, and that kubectl config get-contexts lists the context in kubernetes:context.";

/** The cluster that the component's provider selects. */
export interface Selected {
    target?: Target;
    isExplicit: boolean;
    /** The IDs that the user has confirmed as the stack's own. */
    accepted: string[];
}

/** The error if the component must not use the selected cluster. `hasObjects` tells whether its cluster state exists there. */
export function wrongClusterError(
    recorded: string | undefined,
    { target, isExplicit, accepted }: Selected,
    hasObjects: boolean,
): string | undefined {
    const isOwn = recorded === undefined ? hasObjects : recorded === NO_CLUSTER || recorded === target?.id;
    if (isOwn || (target && accepted.includes(target.id))) {
        return undefined;
    }
    const where = recorded === undefined ? "a Kubernetes cluster" : `the Kubernetes cluster ${recorded}`;
    const lead = `refused, nothing was changed: this stack is on ${where}, but`;
    if (target === undefined) {
        return `${lead} the kubeconfig selects no cluster. Restore the kubeconfig that the stack used${isExplicit ? "" : ", and set kubernetes:context"}.`;
    }
    const route = target.context === undefined ? "this pod runs on" : `context ${target.context} leads to`;
    const evidence = recorded === undefined ? ", where its objects cannot be found" : "";
    return [
        `${lead} ${route} ${target.id} (${target.server})${evidence}. Use the kubeconfig and the context of the original cluster:`,
        isExplicit
            ? "  in your program, as the provider's context or kubeconfig"
            : "  pulumi config set kubernetes:context NAME",
        `Or, only if this is the same cluster${recorded === undefined ? "" : " with a new CA or address"}:`,
        `  pulumi config set ${ACCEPTED_KEY} ${quoted([...accepted, target.id].join(","))}`,
        "To run etcd on the other cluster too, create another stack with pulumi stack init.",
    ].join("\n");
}

/** Undefined in a preview that does not know the kubeconfig yet. The update always knows it. */
async function readSelected(component: pulumi.Resource): Promise<Selected | undefined> {
    if ((await providerValuesOf(component)) === undefined && pulumi.runtime.isDryRun()) {
        return undefined;
    }
    const settings = await providerSettingsOf(component);
    return {
        target: settings && targetOf(settings),
        isExplicit: explicitProviderOf(component) !== undefined,
        accepted: pulumi.runtime.getConfig(ACCEPTED_KEY)?.split(",").filter(Boolean) ?? [],
    };
}

/**
 * `context` is available once the component has been constructed. `hasObjects` resolves to undefined if the API server cannot be
 * asked for the cluster-state ConfigMap.
 */
export function pinKubernetesCluster(
    name: string,
    context: () => Context,
    hasObjects: Promise<boolean | undefined>,
): Extension & { inputs: pulumi.Inputs } {
    const selected = Promise.resolve().then(() => (hasEngine() ? readSelected(context().parent) : undefined));
    const hook = resourceHook(`${name}-kubernetes-cluster`, async ({ oldInputs }) => {
        const now = await selected;
        if (now === undefined) {
            return;
        }
        const recorded = oldInputs ? await known<string>(oldInputs.kubernetesCluster) : NO_CLUSTER;
        const isUnreadable = (await providerSettingsOf(context().parent)) === undefined;
        // A preview may not know the namespace, and then leaves the decision to the update.
        const isFound = isUnreadable || ((await hasObjects) ?? pulumi.runtime.isDryRun());
        const error = wrongClusterError(recorded, now, isFound);
        if (error !== undefined) {
            throw new Error(error);
        }
        if (now.target !== undefined) {
            return;
        }
        if (now.isExplicit) {
            void pulumi.log.warn(CANNOT_PIN);
        } else if (!isUnreadable && !pulumi.runtime.isDryRun()) {
            // The provider would fail too, but only after Pulumi has recorded the resources that need no cluster.
            throw new Error(NO_KUBECONFIG);
        }
    });
    const id = selected.then((now) => (now ? (now.target?.id ?? NO_CLUSTER) : unknownOutput()));
    return {
        inputs: hasEngine() ? { kubernetesCluster: id } : {},
        hooks: { beforeCreate: [hook], beforeUpdate: [hook] },
    };
}
