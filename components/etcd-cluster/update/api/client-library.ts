/**
 * Loads the Kubernetes client library, which every preview needs for the journal. Its hundreds of modules take a second to load, so
 * the npm package replaces this file with a bundle of the parts below; see tools/codegen/package/client-bundle.ts.
 */
import type * as library from "@kubernetes/client-node";

export const USED_PARTS = [
    "AppsV1Api",
    "AuthorizationV1Api",
    "BatchV1Api",
    "CoreV1Api",
    "CustomObjectsApi",
    "KubeConfig",
    "KubernetesObjectApi",
    "Observable",
    "PatchStrategy",
    "setHeaderOptions",
] as const;

export async function loadClientLibrary(): Promise<Pick<typeof library, (typeof USED_PARTS)[number]>> {
    return await import("@kubernetes/client-node");
}
