import { isIssuedTo } from "../options/client-certificates";
import { conflict, warning, type FeatureCheck } from "./findings";

export const CLIENT_CHECKS: FeatureCheck[] = [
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
