/**
 * Finds the Kubernetes context of a stack that the user created with `pulumi up`. A context name can point at another cluster
 * tomorrow or on another machine, so the context is checked against the cluster that the stack records.
 */
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import type { ProviderSettings } from "../../components/etcd-cluster/update/api/provider-settings";
import { isInline } from "../../components/etcd-cluster/util/kubeconfig";
import { readKubeconfig, targetOf } from "../../components/etcd-cluster/util/kubernetes-target";
import { CHECKOUT } from "../support/paths";
import type { SelectedStack } from "./selected-stack";
import { defaultKubeconfig } from "./target";

/**
 * The provider settings that lead to the stack's cluster, with the context filled in. `requested` is the value of `--context`.
 * Reads only the kubeconfig. Throws if the settings lead nowhere, or possibly to another cluster.
 */
export function contextOf(stack: SelectedStack, requested?: string): { settings: ProviderSettings; server: string } {
    const { name, configured, recorded, clusterId, acceptedId } = stack;
    // A fresh clone may lack the stack's configuration file.
    const own = (configured.context ?? configured.kubeconfig) ? configured : recorded;
    const settings = { ...own, context: requested ?? own.context, kubeconfig: resolved(own.kubeconfig) };
    const setContext = `\`pulumi config set kubernetes:context NAME --stack ${name}\``;
    if (!clusterId && !settings.context && !settings.kubeconfig) {
        throw new Error(
            `stack ${name} does not name its Kubernetes cluster, and the current context may be another one. Run ${setContext}, or add \`-- --context NAME\`.`,
        );
    }
    const target = targetOf(settings);
    if (!target) {
        const context = settings.context ? `usable context "${settings.context}"` : "current context";
        const where = settings.kubeconfig ? "kubernetes:kubeconfig" : defaultKubeconfig();
        throw new Error(
            `cannot reach the cluster of stack ${name}: ${where} has no ${context}. Set KUBECONFIG, or add \`-- --context NAME\` if your kubeconfig has another name for that cluster.`,
        );
    }
    if (clusterId && target.id !== clusterId && !acceptedId?.split(",").includes(target.id)) {
        throw new Error(
            `nothing was done: stack ${name} is on the Kubernetes cluster ${clusterId}, but context ${target.context} leads to ${target.id} (${target.server}). Choose the stack's context with \`-- --context NAME\`, or another stack with \`-- --stack NAME\`. See docs/production.md, 'Kubernetes context'.`,
        );
    }
    // Without a recorded ID, the context's name is the only evidence.
    const expected = recorded.context ?? configured.context;
    if (!clusterId && expected && target.context !== expected) {
        throw new Error(
            `nothing was done: stack ${name} uses context ${expected}, not ${target.context}. Add \`-- --context ${expected}\`, or choose another stack with \`-- --stack NAME\`.`,
        );
    }
    return { settings: { ...settings, context: target.context }, server: target.server };
}

/** Resolves a path as the provider does, which runs in the checkout and expands `~`. */
function resolved(kubeconfig: string | undefined): string | undefined {
    if (!kubeconfig || isInline(kubeconfig)) {
        return kubeconfig;
    }
    const files = kubeconfig.replace(/^~(?=\/)/, os.homedir()).split(path.delimiter);
    return files.map((file) => path.resolve(CHECKOUT, file)).join(path.delimiter);
}

/**
 * A value for KUBECONFIG that selects the context of `settings`. The selection is a file in `directory` that comes first and so
 * takes precedence: kubectl neither follows nor changes the current context of the user's own file.
 */
export function kubeconfigFor({ context, kubeconfig, cluster }: ProviderSettings, directory: string): string {
    fs.mkdirSync(directory, { recursive: true, mode: 0o700 });
    const write = (name: string, text: string) => {
        fs.writeFileSync(path.join(directory, name), text, { mode: 0o600 });
        return path.join(directory, name);
    };
    const given = kubeconfig ?? defaultKubeconfig();
    const files = isInline(given) ? [write("kubeconfig.yaml", given)] : given.split(path.delimiter);
    const named = readKubeconfig({ kubeconfig: given })?.contexts.find(({ name }) => name === context);
    const contexts = cluster ? [{ name: context, context: { ...named?.context, cluster } }] : undefined;
    const selection = { apiVersion: "v1", kind: "Config", "current-context": context, contexts };
    return [write("context.yaml", JSON.stringify(selection)), ...files].join(path.delimiter);
}
