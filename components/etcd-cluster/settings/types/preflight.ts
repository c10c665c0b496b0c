import type * as pulumi from "@pulumi/pulumi";

export interface PreflightArgs {
    /**
     * Whether the program asks the API server, with the provider's kubeconfig, if the namespace exists, if another stack owns
     * the cluster or has left volumes, and if the pods will be admitted. Turn it off if a check is wrong for your cluster.
     * Changing it restarts no members.
     * @default true
     */
    preflightChecks?: pulumi.Input<boolean>;
}
