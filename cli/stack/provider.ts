/** Points kubectl at the Kubernetes cluster of a stack's provider. */
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import type { ProviderSettings } from "../../components/etcd-cluster/for-cli";
import { isContent, targetOf, type Target } from "../../stacks/kubeconfig";
import type { Selection } from "../cluster/cluster";
import { Refusal } from "../support/errors";
import { quoted } from "../support/output";
import type { Location } from "./location";

const describe = (target?: Target): string => (target ? `${target.server} (${target.id})` : "no cluster");

/** The ID alone is not enough, because clusters may share a CA, as minikube's profiles do. */
const isSame = (one?: Target, other?: Target): boolean => one?.id === other?.id && one?.server === other?.server;

/**
 * The provider runs in the project's directory. An explicit one records the KUBECONFIG of its last update, which may be a list of
 * files or belong to another machine. The environment then supplies the kubeconfig, as it does in the next update.
 */
function resolveProvider({ provider, stack }: Location): ProviderSettings {
    if (provider.kubeconfig === undefined || isContent(provider.kubeconfig)) {
        return provider;
    }
    const file = path.resolve(stack.project?.directory ?? ".", provider.kubeconfig.replace(/^~(?=\/)/, os.homedir()));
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
 * Returns the cluster of the stack's provider, and refuses if the options select another one. The options are never passed on to
 * the provider, because a change to its settings can replace every object.
 */
export function requireProviderCluster(location: Location, selection: Selection): Target | undefined {
    const provider = resolveProvider(location);
    const provided = targetOf(provider);
    const selected = targetOf(chooseAccess(location, selection));
    if (isSame(provided, selected)) {
        return provided;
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
