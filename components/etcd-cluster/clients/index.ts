/** Registers what applications log in with: a user of etcd for each, made by the rollout, and then a Secret. */
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import * as random from "@pulumi/random";

import { clientCertificate } from "../tls/cert-manager";
import { clientsListName, clientSecret, clientsSecret, type Login } from "./secrets";
import type { EtcdOptions } from "../config/options";
import type { Client } from "../config/settings/client-options";
import { signedBy, type Certificates } from "../tls/generated-certificates";
import { isIssuedTo } from "../config/issuer-reference";

const USES = ["digital_signature", "client_auth"];

/** One generation of a client. A name is used once: what somebody kept of a user who is gone opens nothing when one like it comes. */
function login(name: string, client: Client, generation: number, parent: pulumi.Resource): Login {
    const resource = `${name}-client-${client.name}-${generation}`;
    // Who logs in another way is another user: etcd gives a password only to one that is new.
    const keepers = { login: client.login };
    const suffix = new random.RandomString(resource, { length: 8, special: false, upper: false, keepers }, { parent })
        .result;
    const user = suffix.apply((text) => `${client.name}-${text}`);
    if (client.login === "certificate") {
        return { user };
    }
    return { user, password: new random.RandomPassword(resource, { length: 32, special: false }, { parent }).result };
}

export interface Clients {
    /** What the rollout reads; empty where there are none. */
    list: pulumi.Resource[];
    /** Makes the Secrets for applications, when that Job has made the users. */
    after: (rollout: pulumi.Resource) => void;
}

/** `endpoints`: what clients connect to. `certificates`: those of the members, where the program makes them. */
export function clients(
    name: string,
    options: EtcdOptions,
    endpoints: { endpoint: pulumi.Output<string>; endpoints: pulumi.Output<string[]> },
    certificates: Certificates | undefined,
    parent: pulumi.Resource,
): Clients {
    if (options.clients.length === 0) {
        return { list: [], after: () => {} };
    }
    const each = options.clients.map((client) => ({
        client,
        logins: client.generations.map((generation) => login(name, client, generation, parent)),
    }));
    const list = new k8s.core.v1.Secret(clientsListName(options.clients, name), clientsSecret(options, each), {
        parent,
    });
    const after = (rollout: pulumi.Resource) => {
        for (const { client, logins } of each) {
            const [current] = logins;
            const resource = `${name}-client-${client.name}`;
            const subject = { commonName: current!.user };
            const made =
                certificates &&
                signedBy(certificates.by, `${resource}-${client.generations[0]}`, { subject }, USES, { parent });
            const { endpoint, endpoints: urls } = endpoints;
            const given = { ...current!, endpoint, endpoints: urls, ca: certificates?.ca, ...made };
            const secret = clientSecret(options, client, given);
            new k8s.core.v1.Secret(resource, secret, { parent, dependsOn: [rollout] });
            if (isIssuedTo(options, client)) {
                const request = clientCertificate(options, client, current!.user);
                new k8s.apiextensions.CustomResource(`${resource}-tls`, request, { parent, dependsOn: [rollout] });
            }
        }
    };
    return { list: [list], after };
}
