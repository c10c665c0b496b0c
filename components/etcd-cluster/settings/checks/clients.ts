import type { Client } from "../formats/clients";
import { isIssuedTo } from "../options/client-certificates";
import { conflict, warning, type FeatureCheck } from "./findings";

/** All users and rules are in one Secret, which Kubernetes limits to 1 MiB. */
const MAX_LIST_BYTES = 1_000_000;

/** An upper bound of the client's lines in that Secret; see resources/clients/secrets.ts. */
function listBytes({ name, generations, grants }: Client): number {
    const line = `grant ${name}-12345678 readwrite  \n`.length;
    const password = 32;
    const rules = grants.reduce((sum, { key, end = "-" }) => sum + line + btoa(key).length + btoa(end).length, 0);
    return generations.length * (2 * line + password + rules);
}

export const CLIENT_CHECKS: FeatureCheck[] = [
    conflict(["clients"], ({ clients }) => {
        const bytes = clients.reduce((sum, client) => sum + listBytes(client), 0);
        return (
            bytes > MAX_LIST_BYTES &&
            `The users and their rules take ${Math.ceil(bytes / 1000)} kB, and their Secret holds ${MAX_LIST_BYTES / 1000} kB. Combine rules under common prefixes, or finish rotations, which count a client twice.`
        );
    }),
    conflict(["clients", "tls", "tlsClientAuth"], ({ clients, tls, tlsClientAuth }) =>
        clients
            .filter(({ login }) => login === "certificate" && (tls === "off" || !tlsClientAuth))
            .map(({ name }) => ({
                key: `clients.${name}.login`,
                value: "certificate",
                fix: "Certificate login requires TLS and tlsClientAuth. Enable both, or use password.",
            })),
    ),
    warning(
        ["clients", "tlsClientAuth", "tlsIssuer", "namespace"],
        (options) =>
            options.tls === "cert-manager" &&
            options.tlsClientAuth &&
            options.clients.map(
                (client) =>
                    !isIssuedTo(options, client) &&
                    `clients.${client.name} gets no certificate, so it cannot connect: an Issuer signs only in its own namespace, and the client is in ${client.namespace}. Set tlsIssuer to a ClusterIssuer, or issue the client a certificate from the same CA yourself.`,
            ),
    ),
];
