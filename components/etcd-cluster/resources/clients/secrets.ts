/** Each application's Secret, and the list from which the rollout creates their etcd users. */
import type * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { createHash } from "crypto";

import { CLIENT_NAMESPACES, clientSecretName, USER_LIST_HASH_LENGTH, userListSecretName } from "../../names";
import type { Client, ClientLayout } from "../../settings/formats/clients";
import { resolved, type Options } from "../../settings/options";
import { omitUndefined } from "../../util/omit-undefined";
import { withClientMetadata } from "../shared/client-metadata";
import { annotationsOf, unforcedMetadata } from "../shared/metadata";
import { secret } from "../shared/secret";

/** The key in the Secret, and the file name in the rollout's pod. */
const LIST = "list";

export interface Login {
    user: pulumi.Output<string>;
    /** Undefined for a user that logs in with a certificate. */
    password?: pulumi.Output<string>;
}

export const clientsHash = (options: Options): string | pulumi.Output<string> =>
    resolved(options, ["clients"], ({ clients }) => createHash("sha256").update(JSON.stringify(clients)).digest("hex"));

/**
 * The list is named after a hash of `clients`, so a kubelet can never give the rollout a cached, outdated copy. The
 * hash covers the generations, which determine the users and passwords. The Pulumi resource uses the same hash, so
 * reverting a failed change reuses the Secret that still exists.
 */
export function userListNames(
    component: string,
    options: Options,
): { resourceName: string; secretName: pulumi.Input<string> } {
    const hash = clientsHash(options);
    if (typeof hash === "string") {
        const named = (prefix: string) => userListSecretName(prefix, hash.slice(0, USER_LIST_HASH_LENGTH));
        return { resourceName: named(component), secretName: named(options.name) };
    }
    // A resource name cannot depend on an Output. The longer hash avoids a conflict when a plain value becomes an Output.
    const secretName = hash.apply((text) => userListSecretName(options.name, text.slice(0, USER_LIST_HASH_LENGTH + 1)));
    return { resourceName: `${component}-clients`, secretName };
}

/**
 * scripts/rollout/clients.sh and `etcd-cluster access` read these line formats. KEY and END are base64-encoded.
 *
 *     user NAME PASSWORD|-
 *     admin NAME
 *     grant NAME RIGHTS KEY END|-
 */
export function userListSecret(
    options: Options,
    name: pulumi.Input<string>,
    loginsByClient: Login[][],
): k8s.core.v1.SecretArgs {
    const text = pulumi
        .all([resolved(options, ["clients"], ({ clients }) => clients), loginsByClient])
        .apply(([clients, logins]) => {
            const lines = clients.flatMap((client, index) => logins[index]!.flatMap((login) => linesOf(client, login)));
            return `${lines.join("\n")}\n`;
        });
    const namespaces = resolved(options, ["clients"], ({ clients }) =>
        JSON.stringify(Object.fromEntries(clients.map((client) => [client.name, client.namespace]))),
    );
    const annotations = annotationsOf(options, { [CLIENT_NAMESPACES]: namespaces });
    return {
        ...secret(options, name, { [LIST]: text }),
        metadata: { ...unforcedMetadata(options, name), annotations },
    };
}

const linesOf = ({ admin, grants }: Client, { user, password }: pulumi.Unwrap<Login>): string[] => [
    `user ${user} ${password ?? "-"}`,
    ...(admin ? [`admin ${user}`] : []),
    ...grants.map(({ rights, key, end }) => `grant ${user} ${rights} ${base64(key)} ${base64(end) ?? "-"}`),
];

const base64 = (text?: string) => (text === undefined ? undefined : Buffer.from(text).toString("base64"));

/** The Secret that an application mounts. Its certificate keys follow the Kubernetes and cert-manager convention. */
export function clientSecret(
    options: Options,
    client: ClientLayout,
    namespace: pulumi.Input<string>,
    content: Login & {
        endpoint: pulumi.Output<string>;
        endpoints: pulumi.Output<string[]>;
        ca?: pulumi.Output<string>;
        certificate?: pulumi.Output<string>;
        key?: pulumi.Output<string>;
    },
): k8s.core.v1.SecretArgs {
    const values = {
        username: content.user,
        password: content.password,
        endpoint: content.endpoint,
        endpoints: content.endpoints.apply((urls) => urls.join()),
        "ca.crt": content.ca,
        "tls.crt": content.certificate,
        "tls.key": content.key,
    };
    const name = clientSecretName(options.name, client.name);
    const type = content.certificate ? "kubernetes.io/tls" : "Opaque";
    return {
        ...secret(options, name, omitUndefined(values) as Record<string, pulumi.Output<string>>, type),
        metadata: { ...withClientMetadata(unforcedMetadata(options, name), client), namespace },
    };
}
