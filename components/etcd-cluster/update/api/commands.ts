/** The kubectl commands that messages print. */
import * as pulumi from "@pulumi/pulumi";

import { isInline } from "../../util/kubeconfig";
import { quoted } from "../../util/quoted";
import type { ApiServer, ObjectReference } from "./api-server";
import type { ProviderSettings } from "./provider-settings";

export const fullStackName = (): string => `${pulumi.getOrganization()}/${pulumi.getProject()}/${pulumi.getStack()}`;

/**
 * How a printed kubectl command starts, so that it reaches the provider's cluster whatever the shell selects. kubectl cannot read a
 * kubeconfig that only the stack has. Undefined settings are unknown ones.
 */
export function kubectlFor(settings: ProviderSettings | undefined, namespace?: string): string {
    const { kubeconfig, context, cluster } = settings ?? {};
    const inNamespace = namespace ? ` -n ${namespace}` : "";
    if (settings === undefined || isInline(kubeconfig ?? "")) {
        return `etcd-cluster kubectl --stack ${quoted(fullStackName())} --${inNamespace}`;
    }
    const flags = Object.entries({ kubeconfig, context, cluster }).map(
        ([flag, value]) => value && ` --${flag} ${quoted(value)}`,
    );
    return `kubectl${flags.join("")}${inNamespace}`;
}

const INTERRUPTED_GUIDE = "See docs/troubleshooting.md, 'Interrupted or failed pulumi up'.";

/** The error for a leftover that only a person may delete. */
export function leftoverError(api: ApiServer, { kind, metadata }: ObjectReference, why: string): Error {
    const flags = kind === "StatefulSet" ? " --cascade=orphan" : "";
    return new Error(
        [
            `an interrupted update has created the ${kind} ${metadata.name}, and Pulumi has not recorded it. ${why}`,
            `  ${kubectlFor(api, metadata.namespace)} delete ${kind.toLowerCase()} ${metadata.name}${flags} && pulumi up`,
            INTERRUPTED_GUIDE,
        ].join("\n"),
    );
}
