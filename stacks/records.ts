/** The records that the stack's program writes for `etcd-cluster`. This file does not load the Pulumi SDK. */
import type { ProviderSettings } from "../components/etcd-cluster/for-stacks";

/** The component's name in Pulumi. If it followed the `name` setting, a change would create a second cluster instead of failing. */
export const RESOURCE_NAME = "etcd";

/** Up to format 7, a resource of this type held the ID of the Kubernetes cluster and the ConfigLayout. Now the component does. */
export const PIN_TYPE = "etcd:stacks:KubernetesCluster";

/** Where the program takes its settings from. It is the component's input `configLayout`. */
export interface ConfigLayout {
    /** Absent if the keys have the project's name as their prefix. */
    configNamespace?: string;
    /** The settings that the program passes as arguments, and that the config therefore cannot change. */
    argumentKeys?: string[];
}

/** If this environment variable names a file, a preview writes a Description to it and exits. */
export const DESCRIPTION_FILE = "ETCD_CLUSTER_DESCRIPTION_FILE";

/** The cluster that the program would create. It may hold secrets. A value that the preview does not know is absent. */
export interface Description extends ConfigLayout {
    name?: string;
    namespace?: string;
    provider?: ProviderSettings;
    hasDefaultProvider: boolean;
    /** The values of `argumentKeys`. */
    args: Record<string, unknown>;
}
