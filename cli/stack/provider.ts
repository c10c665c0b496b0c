/** kubectl and Pulumi each choose a Kubernetes cluster, and a procedure uses both. */
import * as os from "os";
import * as path from "path";

import { targetOf, type Target } from "../../stacks/kubeconfig";
import type { Selection } from "../cluster/cluster";
import { Refusal } from "../support/errors";
import { quoted } from "../support/output";
import { findProject, type Stack } from "./stack";

const KUBECONFIG = "kubernetes:kubeconfig";

const describe = (target?: Target): string => (target ? `${target.server} (${target.id})` : "no cluster");

/** The provider takes a path or the contents, and runs in the project's directory. */
function resolveKubeconfig(value?: string): string | undefined {
    if (value === undefined || /[\n{]/.test(value)) {
        return value;
    }
    return path.resolve(findProject()!, "..", value.replace(/^~(?=\/)/, os.homedir()));
}

/**
 * Returns the cluster of the stack's provider, and refuses if the options select another one. The options are never passed on to
 * the provider, because a change to its settings can replace every object.
 */
export async function requireProviderCluster(stack: Stack, selection: Selection): Promise<Target | undefined> {
    const visible = await stack.config();
    const config = KUBECONFIG in visible ? await stack.config("--show-secrets") : visible;
    const context = config["kubernetes:context"];
    const kubeconfig = resolveKubeconfig(config[KUBECONFIG]);
    const provided = targetOf({ context, kubeconfig, cluster: config["kubernetes:cluster"] });
    const selected = targetOf({ context: selection.context ?? context, kubeconfig: selection.kubeconfig });
    if (provided?.id === selected?.id) {
        return provided;
    }
    const problem = `kubectl would use ${describe(selected)}, but the provider of stack ${stack.name} uses ${describe(provided)}.`;
    if (context === undefined && selection.context !== undefined && selection.kubeconfig === undefined) {
        throw new Refusal(
            `${problem} The stack names no context, so Pulumi uses the current one. Continue only if the stack is on ${selection.context}.`,
            `kubectl config use-context ${quoted(selection.context)}`,
        );
    }
    const remedy =
        kubeconfig === undefined && selection.kubeconfig !== undefined
            ? `Pulumi does not get --kubeconfig. Omit that option, or if the file leads to this stack's cluster, first run: export KUBECONFIG=${quoted(selection.kubeconfig)}`
            : `Select the cluster of the stack's settings kubernetes:context and ${KUBECONFIG} with --context and --kubeconfig.`;
    throw new Refusal(`${problem} ${remedy}`);
}
