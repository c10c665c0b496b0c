/** Parses `tlsIssuer`, which is `NAME`, `KIND/NAME` or `KIND.GROUP/NAME`. */
import { isUnresolved } from "../util/unresolved";
import type { EtcdOptions } from "../config/options";
import type { Client } from "../clients/fields";
import { isDomain, isObjectName } from "../config/checks";

/** The `issuerRef` of a cert-manager Certificate. */
export interface IssuerRef {
    name: string;
    kind: string;
    group: string;
}

export const CERT_MANAGER_GROUP = "cert-manager.io";
const BUILT_IN_KINDS = ["Issuer", "ClusterIssuer"];
const ISSUER_PATTERN = /^(?:([A-Z][A-Za-z0-9]{0,62})(?:\.([a-z0-9.-]+))?\/)?([^/]+)$/;

/** Undefined if the text is invalid. Kinds other than cert-manager's own must include their API group. */
export function parseIssuer(text: string): IssuerRef | undefined {
    const [, kind = "Issuer", group = CERT_MANAGER_GROUP, name = ""] = ISSUER_PATTERN.exec(text) ?? [];
    const isKnown =
        group === CERT_MANAGER_GROUP ? BUILT_IN_KINDS.includes(kind) : group.includes(".") && isDomain(group);
    return isKnown && isObjectName(name) ? { name, kind, group } : undefined;
}

/** Whether the issuer can sign in every namespace. An unresolved Output is assumed to. */
export const isClusterScoped = (issuer: unknown): boolean =>
    isUnresolved(issuer) || (typeof issuer === "string" && parseIssuer(issuer)?.kind.includes("Cluster") === true);

/** A client's namespace that is an Output is assumed to be another one, since it would not be set otherwise. */
const mayShareNamespace = (ofCluster: unknown, ofClient: unknown) =>
    ofClient === undefined || ofClient === ofCluster || (isUnresolved(ofCluster) && !isUnresolved(ofClient));

/** Whether cert-manager can issue this client's certificate, as far as is known. An Issuer signs only in its own namespace. */
export const isIssuedTo = ({ tls, tlsIssuer, namespace }: EtcdOptions, client: Client) =>
    tls === "cert-manager" && (mayShareNamespace(namespace, client.namespace) || isClusterScoped(tlsIssuer));
