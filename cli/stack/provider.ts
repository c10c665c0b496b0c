/** Points kubectl at the Kubernetes cluster of a stack's provider. */
import * as fs from "fs";
import * as path from "path";

import {
    expandHome,
    isInline,
    targetOf,
    type ProviderSettings,
    type Target,
} from "../../components/etcd-cluster/for-cli";
import type { Selection } from "../cluster/cluster";
import { Refusal } from "../terminal/errors";
import { quoted } from "../terminal/output";
import type { Location } from "./location";

const describe = (target?: Target): string => (target ? `${target.server} (${target.id})` : "no cluster");

/** The ID alone is not enough, because clusters may share a CA, as minikube's profiles do. */
const isSame = (one?: Target, other?: Target): boolean => one?.id === other?.id && one?.server === other?.server;

/**
 * The provider runs in the project's directory. An explicit one records the KUBECONFIG of its last update, which may be a list of
 * files or belong to another machine. The environment then supplies the kubeconfig, as it does in the next update.
 */
function resolveProvider({ provider, stack }: Location): ProviderSettings {
    if (provider.kubeconfig === undefined || isInline(provider.kubeconfig)) {
        return provider;
    }
    const file = path.resolve(stack.project?.directory ?? ".", expandHome(provider.kubeconfig));
    return { ...provider, kubeconfig: fs.existsSync(file) ? file : undefined };
}

/** The settings for kubectl. Options replace the provider's, whose credentials may have expired. */
export function chooseAccess(location: Location, { kubeconfig, context }: Selection): ProviderSettings {
    const provider = resolveProvider(location);
    if (kubeconfig !== undefined) {
        return { kubeconfig, context: context ?? provider.context };
    }
    return (context ?? provider.context) === provider.context ? provider : { context };
}

/**
 * Refuses if the options select another cluster than that of the stack's provider. The options are never passed on to
 * the provider, because a change to its settings can replace every object.
 */
export function requireProviderCluster(location: Location, selection: Selection): void {
    const provider = resolveProvider(location);
    const provided = targetOf(provider);
    const selected = targetOf(chooseAccess(location, selection));
    if (isSame(provided, selected)) {
        requireRecordedCluster(location, provided);
        return;
    }
    const problem = `kubectl would use ${describe(selected)}, but the provider of stack ${location.stack.name} uses ${describe(provided)}.`;
    if ((provider.context ?? provider.kubeconfig ?? selection.kubeconfig) === undefined) {
        throw new Refusal(
            `${problem} The stack names no context, so Pulumi uses the current one. Continue only if the stack is on ${selection.context}.`,
            `kubectl config use-context ${quoted(selection.context!)}`,
        );
    }
    const remedy =
        provider.kubeconfig === undefined && selection.kubeconfig !== undefined
            ? `Pulumi does not get --kubeconfig. Omit that option, or if the file leads to this stack's cluster, first run: export KUBECONFIG=${quoted(selection.kubeconfig)}`
            : "Omit --context and --kubeconfig.";
    throw new Refusal(`${problem} ${remedy}`);
}

/**
 * Refuses if `pulumi refresh` and `destroy` would act on another cluster than the one that kubectl checks. The message does not
 * advise an update, because during `migrate back` that could let both etcd clusters take writes.
 */
function requireRecordedCluster(location: Location, provided?: Target): void {
    const provider = location.recordedProvider;
    const recorded = provider && targetOf(resolveProvider({ ...location, provider }));
    if (!provider || isSame(recorded, provided)) {
        return;
    }
    const context = provider.context === undefined ? "the current context" : `context ${provider.context}`;
    const remedy =
        provider.kubeconfig === undefined
            ? `Run export KUBECONFIG=FILE, with a file in which ${context} leads to the stack's cluster. If the config is wrong, revert`
            : "Restore the kubeconfig of that update if its file has changed. Revert";
    throw new Refusal(
        `the config of stack ${location.stack.name} selects ${describe(provided)}, but pulumi refresh and destroy keep the settings of the last update, which select ${describe(recorded)}. ${remedy} any change to kubernetes:kubeconfig, kubernetes:context and kubernetes:cluster.`,
    );
}
