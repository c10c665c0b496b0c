/** Parses `tlsIssuer`, which is `NAME`, `KIND/NAME` or `KIND.GROUP/NAME`. */
import { isDomain, isObjectName } from "../values/checks";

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
