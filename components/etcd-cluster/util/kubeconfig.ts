/** How the Kubernetes provider reads its setting `kubeconfig`. */
import * as os from "os";

/** Whether the setting holds the contents of a kubeconfig, and not a path. */
export const isInline = (kubeconfig: string): boolean => /[\n{]/.test(kubeconfig);

export const expandHome = (kubeconfig: string): string => kubeconfig.replace(/^~(?=\/)/, os.homedir());
