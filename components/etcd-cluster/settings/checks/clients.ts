import { isIssuedTo } from "../options/client-certificates";
import { certificateSources } from "../options/tls-sources";
import type { Problem } from "../values/problem";
import { conflict, reservedLabels, warning, type FeatureCheck } from "./findings";

const RESERVED = /^(pulumi\.com|etcd-cluster)\//;
/** The annotations that cert-manager's webhook refuses for a Certificate's Secret. */
const OF_CERT_MANAGER = /^cert-manager\.io\/(?!allow-direct-injection$)/;

const reservedNames = (path: string, entries: Record<string, string>, reserved: RegExp): Problem[] =>
    Object.entries(entries)
        .filter(([name]) => reserved.test(name))
        .map(([name, value]) => ({
            key: `${path}.${name}`,
            value,
            fix: `The prefix ${name.split("/")[0]!}/ is reserved. Choose another name.`,
        }));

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
    conflict(["clients", "tls", "tlsMigration"], (options, { clients = {} }) => {
        const hasCertManager = certificateSources(options, "cert-manager").length > 0;
        return Object.entries(clients).flatMap(([name, { labels = {}, annotations = {} }]) => [
            ...[reservedLabels(`clients.${name}.labels`, labels)].flat(),
            ...reservedNames(`clients.${name}.labels`, labels, RESERVED),
            ...reservedNames(`clients.${name}.annotations`, annotations, RESERVED),
            ...(hasCertManager ? reservedNames(`clients.${name}.annotations`, annotations, OF_CERT_MANAGER) : []),
        ]);
    }),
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
