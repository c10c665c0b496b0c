/**
 * Direct requests to the API server, for facts that no resource provides. They use the provider's kubeconfig, and so the
 * permissions of the user who runs `pulumi up`. Callers must tolerate failure: a permission may be missing, or only the provider
 * may understand the kubeconfig.
 */
import type {
    AppsV1Api,
    AuthorizationV1Api,
    BatchV1Api,
    CoreV1Api,
    CoreV1Event,
    CustomObjectsApi,
    KubernetesObjectApi,
    V1Job,
    V1Pod,
    V1Status,
} from "@kubernetes/client-node";

import { selectorOf } from "../../names";
import { readKubeconfig } from "../../util/kubernetes-target";
import { loadClientLibrary } from "./client-library";
import type { ProviderSettings } from "./provider-settings";
import { proxyFor } from "./proxy";

/** The clients of one API server, with the provider's settings for the commands that messages print. */
export interface ApiServer extends ProviderSettings {
    core: CoreV1Api;
    apps: AppsV1Api;
    authorization: AuthorizationV1Api;
    batch: BatchV1Api;
    custom: CustomObjectsApi;
    objects: KubernetesObjectApi;
    /** The namespace of the kubeconfig's context, if it names one. */
    namespace?: string;
}

export interface ObjectReference {
    apiVersion: string;
    kind: string;
    metadata: { name: string; namespace?: string };
}

const TIMEOUT_MS = 15_000;

/** Resolves to undefined if the API server is not to be asked. */
export type Connect = () => Promise<ApiServer | undefined>;

/** Rejects if the settings select no cluster. */
export async function apiServerOf(settings: ProviderSettings, timeoutMs = TIMEOUT_MS): Promise<ApiServer> {
    const { kubeconfig = process.env.KUBECONFIG, context, cluster } = settings;
    const { AppsV1Api, AuthorizationV1Api, BatchV1Api, CoreV1Api, CustomObjectsApi, KubeConfig, KubernetesObjectApi } =
        await loadClientLibrary();
    const config = new KubeConfig();
    // The library's own merge prefers the last file, and refuses repeated names.
    const merged = readKubeconfig(settings);
    if (merged) {
        config.loadFromString(JSON.stringify(merged));
    } else if (!kubeconfig) {
        config.loadFromDefault();
    }
    if (context !== undefined) {
        config.setCurrentContext(context);
    }
    config.contexts = config.contexts.map((each) => ({ ...each, cluster: cluster ?? each.cluster }));
    config.clusters = config.clusters.map((each) => ({ ...each, proxyUrl: each.proxyUrl ?? proxyFor(each.server) }));
    const authenticate = config.applySecurityAuthentication.bind(config);
    // Every request passes through authentication, so the timeout is set there.
    config.applySecurityAuthentication = (request) => {
        request.setSignal(AbortSignal.timeout(timeoutMs));
        return authenticate(request);
    };
    return {
        core: config.makeApiClient(CoreV1Api),
        apps: config.makeApiClient(AppsV1Api),
        authorization: config.makeApiClient(AuthorizationV1Api),
        batch: config.makeApiClient(BatchV1Api),
        custom: config.makeApiClient(CustomObjectsApi),
        objects: config.makeApiClient(KubernetesObjectApi),
        namespace: config.getContextObject(config.currentContext)?.namespace,
        ...settings,
    };
}

/** The result, or undefined if the request fails or times out. */
export const tryRequest = <T>(request: Promise<T>): Promise<T | undefined> => request.catch(() => undefined);

export async function membersOf(core: CoreV1Api, namespace: string, name: string): Promise<V1Pod[]> {
    return (await core.listNamespacedPod({ namespace, labelSelector: selectorOf(name) })).items;
}

/** The API server leaves out the data, because the program must never see a user's password or the store's keys. */
export async function readSecretMetadata(core: CoreV1Api, namespace: string, name: string): Promise<unknown> {
    const { setHeaderOptions } = await loadClientLibrary();
    const metadataOnly = setHeaderOptions("Accept", "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1");
    return core.readNamespacedSecret({ name, namespace }, metadataOnly);
}

export async function listJobPods({ core }: ApiServer, { metadata }: V1Job): Promise<V1Pod[]> {
    const labelSelector = `controller-uid=${metadata!.uid}`;
    return (await core.listNamespacedPod({ namespace: metadata!.namespace!, labelSelector })).items;
}

export async function listEvents({ core }: ApiServer, { metadata }: V1Job | V1Pod): Promise<CoreV1Event[]> {
    const fieldSelector = `involvedObject.uid=${metadata!.uid}`;
    return (await core.listNamespacedEvent({ namespace: metadata!.namespace!, fieldSelector })).items;
}

/** The Status with which the API server rejects the request. Undefined if it succeeds, or fails in any other way. */
export const rejectionOf = (request: Promise<unknown>): Promise<V1Status | undefined> =>
    tryRequest(
        request.then(
            () => undefined,
            ({ body }: { body?: unknown }) =>
                (typeof body === "string" ? JSON.parse(body) : body) as V1Status | undefined,
        ),
    );
