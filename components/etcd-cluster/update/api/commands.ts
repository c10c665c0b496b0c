/** The kubectl commands that messages print. */
import * as pulumi from "@pulumi/pulumi";

import { isInline } from "../../util/kubeconfig";
import { quoted } from "../../util/quoted";
import type { ApiServer, ObjectReference } from "./api-server";
import type { ProviderSettings } from "./provider-settings";

/**
 * How a printed kubectl command starts, so that it reaches the provider's cluster whatever the shell selects. kubectl cannot read a
 * kubeconfig that only the stack has. Undefined settings are unknown ones.
 */
export function kubectlFor(settings: ProviderSettings | undefined, namespace?: string): string {
    const { kubeconfig, context } = settings ?? {};
    const inNamespace = namespace ? ` -n ${namespace}` : "";
    if (settings === undefined || isInline(kubeconfig ?? "")) {
        const stack = `${pulumi.getOrganization()}/${pulumi.getProject()}/${pulumi.getStack()}`;
        return `etcd-cluster kubectl --stack ${quoted(stack)} --${inNamespace}`;
    }
    const flags = [kubeconfig && ` --kubeconfig ${quoted(kubeconfig)}`, context && ` --context ${quoted(context)}`];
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
