/** Registers the applications' credentials. The rollout creates their etcd users, and then each gets a Secret. */
import * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";
import * as random from "@pulumi/random";

import { clientSecretName } from "../../names";
import type { ClientLayout } from "../../settings/formats/clients";
import { input, resolved } from "../../settings/options";
import { isIssuedTo } from "../../settings/options/client-certificates";
import { certificateSources } from "../../settings/options/tls-sources";
import type { EtcdClientOutputs } from "../../settings/types/clients";
import { derive, isUnresolved } from "../../util/unresolved";
import type { Endpoints } from "../network/endpoints";
import { allOf, type After, type AfterAll, type Context, type SecretInputs } from "../shared/context";
import { clientCertificate } from "../tls/cert-manager";
import { registerSignedCertificate, type Certificates } from "../tls/generated-certificates";
import type { Logins } from "./logins";
import { clientSecret, clientsHash, userListNames, userListSecret, type Login } from "./secrets";

const USES = ["digital_signature", "client_auth"];

/** One generation of a client. User names get a random suffix, so a deleted user's credentials never work again. */
function registerLogin(name: string, client: ClientLayout, generation: number, parent: pulumi.Resource): Login {
    const resource = `${name}-client-${client.name}-${generation}`;
    // etcd cannot add a password to a passwordless user, so that change needs a new user.
    const keepers = { login: client.login === "certificate" ? "certificate" : "password" };
    const password =
        client.login === "certificate"
            ? undefined
            : new random.RandomPassword(resource, { length: 32, special: false }, { parent });
    // The rollout never changes a user's password, so `pulumi up --replace` of the password must replace the user.
    const opts = { parent, replaceWith: password && [password] };
    const suffix = new random.RandomString(resource, { length: 8, special: false, upper: false, keepers }, opts).result;
    return { user: suffix.apply((text) => `${client.name}-${text}`), ...(password && { password: password.result }) };
}

export interface Clients {
    /** The Secret that lists the users for the rollout to create. Empty without `clients`. */
    userList: pulumi.Resource[];
    logins?: Logins;
    /** The map of outputs is plain. As one Output, it would be unknown for every application in a preview that adds a client. */
    outputs: (afterAll: AfterAll) => Record<string, EtcdClientOutputs>;
    /** Registers the applications' Secrets, whose users the rollout creates. `expiries` are those of their generated certificates. */
    registerSecrets: (after: After<"rolledOut">) => {
        delivered: Promise<pulumi.Resource>[];
        expiries: Record<string, pulumi.Output<string>>;
    };
}

export function registerClients(
    { name, options, parent, inPlace }: Context,
    { endpoint, endpoints }: Endpoints,
    certificates: Certificates | undefined,
): Clients {
    if (options.layout.clients.length === 0) {
        return { userList: [], outputs: () => ({}), registerSecrets: () => ({ delivered: [], expiries: {} }) };
    }
    const clients = options.layout.clients.map((client) => ({
        client,
        logins: client.generations.map((generation) => registerLogin(name, client, generation, parent)),
    }));
    const { resourceName, secretName } = userListNames(name, options);
    const list = userListSecret(
        options,
        secretName,
        clients.map(({ logins }) => logins),
    );
    const userList = new k8s.core.v1.Secret(resourceName, list, { parent });
    const registerSecrets = (after: After<"rolledOut">) => {
        const opts = { parent, dependsOn: allOf(after) };
        const delivered: Promise<pulumi.Resource>[] = [];
        const expiries: Record<string, pulumi.Output<string>> = {};
        for (const [index, { client, logins }] of clients.entries()) {
            // An unknown namespace replaces the Secret, so it must not depend on the permissions without need.
            const namespace = isUnresolved(client.namespace)
                ? resolved(options, ["clients"], (plain) => plain.clients[index]!.namespace!)
                : (client.namespace ?? input(options, "namespace"));
            const login = logins[0]!;
            const resource = `${name}-client-${client.name}`;
            const subject =
                client.login === "gateway" ? { organizationalUnit: login.user } : { commonName: login.user };
            const signed =
                certificates &&
                registerSignedCertificate(
                    certificates.signer,
                    `${resource}-${client.generations[0]}`,
                    { subject },
                    USES,
                    { parent },
                );
            const content = { ...login, endpoint, endpoints, ca: certificates?.ca, ...signed };
            const planned = inPlace(resource, clientSecret(options, client, namespace, content) as SecretInputs);
            delivered.push(
                planned.then((plan) => new k8s.core.v1.Secret(resource, plan.args, { ...opts, ...plan.opts })),
            );
            if (signed) {
                expiries[client.name] = signed.expiry;
            }
            const [issuing] = certificateSources(options, "cert-manager");
            if (issuing && isIssuedTo(issuing, client)) {
                const certificate = clientCertificate(issuing, client, namespace, login.user);
                new k8s.apiextensions.CustomResource(`${resource}-tls`, certificate, opts);
            }
        }
        return { delivered, expiries };
    };
    const outputs = (afterAll: AfterAll) =>
        Object.fromEntries(
            clients.map(({ client, logins }) => [
                client.name,
                {
                    secretName: afterAll(clientSecretName(options.name, client.name)),
                    // The normalized `clients` would be unknown with any other client's unknown value.
                    namespace: afterAll(client.namespace ?? input(options, "namespace")).apply((text) => text.trim()),
                    username: afterAll(logins[0]!.user),
                },
            ]),
        );
    const users = clients.flatMap(({ logins }) => logins.map(({ user }) => user));
    const fingerprint = derive(clientsHash(options), (hash) => hash.slice(0, 16));
    return { userList: [userList], logins: { secretName, users, fingerprint }, outputs, registerSecrets };
}
