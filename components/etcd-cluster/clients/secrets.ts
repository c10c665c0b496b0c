/** Each application's Secret, and the list from which the rollout creates their etcd users. */
import type * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { createHash } from "crypto";

import { clientSecretName, userListSecretName } from "../names";
import type { EtcdOptions } from "../config/options";
import type { Client } from "../config/settings/client-options";
import { secret } from "../shared/secret";

/** The key in the Secret, and the file name in the rollout's pod. */
const LIST = "list";

export interface Login {
    user: pulumi.Output<string>;
    /** Undefined for a user that logs in with a certificate. */
    password?: pulumi.Output<string>;
}

/**
 * The list is named after a hash of `clients`, so a kubelet can never give the rollout a cached, outdated copy. The
 * hash covers the generations, which determine the users and passwords. The Pulumi resource uses the same hash, so
 * reverting a failed change reuses the Secret that still exists.
 */
export const userListName = (clients: EtcdOptions["clients"], name: string) =>
    userListSecretName(name, createHash("sha256").update(JSON.stringify(clients)).digest("hex").slice(0, HASH_LENGTH));

/**
 * Older stacks have a 10-character hash under another resource name. The object names must differ, because the engine
 * creates the new Secret before it deletes the old one.
 */
const HASH_LENGTH = 11;

/**
 * scripts/rollout/clients.sh reads these line formats. KEY and END are base64-encoded.
 *
 *     user NAME PASSWORD|-
 *     admin NAME
 *     grant NAME RIGHTS KEY END|-
 */
export function userListSecret(
    options: EtcdOptions,
    clients: { client: Client; logins: Login[] }[],
): k8s.core.v1.SecretArgs {
    const lines = clients.flatMap(({ client: { admin, grants }, logins }) =>
        logins.map(({ user, password }) =>
            pulumi
                .all([user, password])
                .apply(([name, plaintext]) => [
                    `user ${name} ${plaintext ?? "-"}`,
                    ...(admin ? [`admin ${name}`] : []),
                    ...grants.map(
                        ({ rights, key, end }) => `grant ${name} ${rights} ${base64(key)} ${base64(end) ?? "-"}`,
                    ),
                ]),
        ),
    );
    const text = pulumi.all(lines).apply((all) => `${all.flat().join("\n")}\n`);
    return secret(options, userListName(options.clients, options.name), { [LIST]: text });
}

const base64 = (text?: string) => (text === undefined ? undefined : Buffer.from(text).toString("base64"));

/** The Secret that an application mounts. Its certificate keys follow the Kubernetes and cert-manager convention. */
export function clientSecret(
    options: EtcdOptions,
    client: Client,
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
    const entries = Object.entries(values).filter(([, value]) => value !== undefined) as [
        string,
        pulumi.Output<string>,
    ][];
    const name = clientSecretName(options.name, client.name);
    const type = content.certificate ? "kubernetes.io/tls" : "Opaque";
    const { namespace = options.namespace } = client;
    return secret({ ...options, namespace }, name, Object.fromEntries(entries), type);
}
