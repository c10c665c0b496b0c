/** How the Kubernetes provider reads its setting `kubeconfig`. */
import * as os from "os";

/** The provider's settings that select a cluster. The environment supplies the rest. */
export interface ProviderSettings {
    context?: string;
    /** A path, or the contents of a kubeconfig. */
    kubeconfig?: string;
    cluster?: string;
}

/** Pulumi passes an object, such as `eks.Cluster.kubeconfig`, to the provider as JSON. */
export const settingText = (value: unknown): string | undefined =>
    value === undefined || value === null ? undefined : typeof value === "string" ? value : JSON.stringify(value);

/** Whether the setting holds the contents of a kubeconfig, and not a path. */
export const isInline = (kubeconfig: string): boolean => /[\n{]/.test(kubeconfig);

export const expandHome = (kubeconfig: string): string => kubeconfig.replace(/^~(?=\/)/, os.homedir());
