/** Secrets of applications, one each, and the list by which the rollout makes their users in etcd. */
import type * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { createHash } from "crypto";

import { clientSecretName, clientsSecretName } from "../names";
import type { EtcdOptions } from "../config/options";
import type { Client } from "../config/settings/client-options";
import { secret } from "../shared/secret";

/** Key in the Secret, and name of the file in the rollout's pod. */
const LIST = "list";

export interface Login {
    user: pulumi.Output<string>;
    /** None for one that logs in by certificate. */
    password?: pulumi.Output<string>;
}

/**
 * Named by what it declares, so that a pod never gets the list before: a kubelet cannot have an old copy of what it has never seen. Users and
 * passwords follow from the generations, which are a part of that. The resource is called the same, after the component: a list that comes back when
 * a change is taken back is the one that is still there.
 */
export const clientsListName = (clients: EtcdOptions["clients"], name: string) =>
    clientsSecretName(name, createHash("sha256").update(JSON.stringify(clients)).digest("hex").slice(0, LENGTH));

/** One more than in programs that called the resource otherwise: the engine makes the new list before it deletes the old one. */
const LENGTH = 11;

/** A line each, as scripts/rollout/clients.sh reads them: `user NAME PASSWORD|-`, `admin NAME`, `grant NAME RIGHTS KEY END|-`; keys in base64. */
export function clientsSecret(
    options: EtcdOptions,
    clients: { client: Client; logins: Login[] }[],
): k8s.core.v1.SecretArgs {
    const lines = clients.flatMap(({ client: { admin, grants }, logins }) =>
        logins.map(({ user, password }) =>
            pulumi
                .all([user, password])
                .apply(([name, word]) => [
                    `user ${name} ${word ?? "-"}`,
                    ...(admin ? [`admin ${name}`] : []),
                    ...grants.map(
                        ({ rights, key, end }) => `grant ${name} ${rights} ${base64(key)} ${base64(end) ?? "-"}`,
                    ),
                ]),
        ),
    );
    const text = pulumi.all(lines).apply((all) => `${all.flat().join("\n")}\n`);
    return secret(options, clientsListName(options.clients, options.name), { [LIST]: text });
}

const base64 = (text?: string) => (text === undefined ? undefined : Buffer.from(text).toString("base64"));

/** What the application mounts. With the names that Kubernetes and cert-manager use for certificates. */
export function clientSecret(
    options: EtcdOptions,
    client: Client,
    given: Login & {
        endpoint: pulumi.Output<string>;
        endpoints: pulumi.Output<string[]>;
        ca?: pulumi.Output<string>;
        certificate?: pulumi.Output<string>;
        key?: pulumi.Output<string>;
    },
): k8s.core.v1.SecretArgs {
    const values = {
        username: given.user,
        password: given.password,
        endpoint: given.endpoint,
        endpoints: given.endpoints.apply((urls) => urls.join()),
        "ca.crt": given.ca,
        "tls.crt": given.certificate,
        "tls.key": given.key,
    };
    const set = Object.entries(values).filter(([, value]) => value !== undefined) as [string, pulumi.Output<string>][];
    const name = clientSecretName(options.name, client.name);
    const type = given.certificate ? "kubernetes.io/tls" : "Opaque";
    const { namespace = options.namespace } = client;
    return secret({ ...options, namespace }, name, Object.fromEntries(set), type);
}
