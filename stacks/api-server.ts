/**
 * Direct requests to the stack's API server, for facts that no resource provides. They use the stack's kubeconfig, and so the
 * permissions of the user who runs `pulumi up`. Callers must tolerate failure: a permission may be missing, or only the provider
 * may understand the kubeconfig.
 */
import type { BatchV1Api, CoreV1Api } from "@kubernetes/client-node";

import type { ProviderSettings } from "./kubeconfig";

export interface ApiServer {
    core: CoreV1Api;
    batch: BatchV1Api;
}

/** Rejects if the settings select no cluster. The client library takes a second to load, so it is imported on demand. */
export async function apiServerOf({ kubeconfig, context, cluster }: ProviderSettings): Promise<ApiServer> {
    const { BatchV1Api, CoreV1Api, KubeConfig } = await import("@kubernetes/client-node");
    if (cluster !== undefined) {
        throw new Error("kubernetes:cluster is set, which only the provider supports");
    }
    const config = new KubeConfig();
    if (kubeconfig === undefined) {
        config.loadFromDefault();
    } else if (/[\n{]/.test(kubeconfig)) {
        config.loadFromString(kubeconfig);
    } else {
        config.loadFromFile(kubeconfig);
    }
    if (context !== undefined) {
        config.setCurrentContext(context);
    }
    return { core: config.makeApiClient(CoreV1Api), batch: config.makeApiClient(BatchV1Api) };
}

/** The result, or undefined if the request fails or takes more than 15 s. */
export async function tryRequest<T>(request: Promise<T>): Promise<T | undefined> {
    let timer: NodeJS.Timeout;
    const timeout = new Promise<undefined>((resolve) => (timer = setTimeout(resolve, 15_000, undefined)));
    return Promise.race([request.catch(() => undefined), timeout]).finally(() => clearTimeout(timer));
}
