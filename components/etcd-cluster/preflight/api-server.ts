/**
 * Direct requests to the API server, for facts that no resource provides. They use the provider's kubeconfig, and so the
 * permissions of the user who runs `pulumi up`. Callers must tolerate failure: a permission may be missing, or only the provider
 * may understand the kubeconfig.
 */
import type { BatchV1Api, CoreV1Api } from "@kubernetes/client-node";

import type { ProviderSettings } from "./provider-settings";

export interface ApiServer {
    core: CoreV1Api;
    batch: BatchV1Api;
}

/** Resolves to undefined if the API server is not to be asked. */
export type Connect = () => Promise<ApiServer | undefined>;

/** Rejects if the settings select no cluster. The client library takes a second to load, so it is imported on demand. */
export async function apiServerOf({ kubeconfig, context, cluster }: ProviderSettings): Promise<ApiServer> {
    const { BatchV1Api, CoreV1Api, KubeConfig } = await import("@kubernetes/client-node");
    if (cluster !== undefined) {
        throw new Error("kubernetes:cluster is set, which only the provider supports");
    }
    const config = new KubeConfig();
    // An explicit provider copies KUBECONFIG, which may list several files.
    if (kubeconfig === undefined || kubeconfig === process.env.KUBECONFIG) {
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

interface Status {
    reason?: string;
    message?: string;
}

/** The Status with which the API server rejects the request. Undefined if it succeeds, or fails in any other way. */
export const rejectionOf = (request: Promise<unknown>): Promise<Status | undefined> =>
    tryRequest(
        request.then(
            () => undefined,
            ({ body }: { body?: unknown }) =>
                (typeof body === "string" ? JSON.parse(body) : body) as Status | undefined,
        ),
    );

/** Errors that may clear by themselves: quota is released, a webhook returns, or a ServiceAccount is created. */
const TRANSIENT =
    /(exceeded|unknown for) quota|call(ing)? webhook|error looking up service account|not yet ready to handle|being (terminated|deleted)/;

/** Must match the admission verdict in scripts/job/classify.sh. The tests run both on the same messages. */
export const isFinalRefusal = (text: string): boolean =>
    !TRANSIENT.test(text) && /is forbidden|denied (the )?request|is invalid|insufficient quota/.test(text);
