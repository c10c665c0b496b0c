/** Points kubectl and Pulumi at one context, without changing the user's kubeconfig. */
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { isInline, type ProviderSettings } from "../../components/etcd-cluster/util/kubeconfig";
import { readKubeconfig } from "../../components/etcd-cluster/util/kubernetes-target";

export const defaultKubeconfig = (): string => process.env.KUBECONFIG || path.join(os.homedir(), ".kube/config");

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
