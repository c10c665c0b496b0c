/** Which clients get a certificate from cert-manager. An Issuer signs only in its own namespace. */
import { DEFAULT_NAMESPACE } from "../../names";
import { isUnresolved } from "../../util/unresolved";
import type { ClientLayout } from "../formats/clients";
import { parseIssuer } from "../formats/tls-issuer";
import type { EtcdClusterArgs } from "../types";
import type { Problem } from "../values/problem";
import { input, type Options } from ".";

/** Whether the issuer can sign in every namespace. An issuer that is an Output is assumed to be cluster-scoped. */
const isClusterScoped = (issuer: unknown): boolean =>
    isUnresolved(issuer) || (typeof issuer === "string" && parseIssuer(issuer)?.kind.includes("Cluster") === true);

/** A client's namespace that is an Output is assumed to differ from the cluster's, since it would not be set otherwise. */
const mayShareNamespace = (ofCluster: unknown, ofClient: unknown) =>
    ofClient === undefined || ofClient === ofCluster || (isUnresolved(ofCluster) && !isUnresolved(ofClient));

/** Whether cert-manager can issue this client's certificate, as far as is known. */
export const isIssuedTo = (options: Options, client: ClientLayout): boolean =>
    options.tls === "cert-manager" &&
    (mayShareNamespace(input(options, "namespace"), client.namespace) || isClusterScoped(input(options, "tlsIssuer")));

/** One problem for each client whose namespace, an Output, turns out to be the cluster's. `values` are the resolved `args`. */
export function clientNamespaceProblems(args: EtcdClusterArgs, values: EtcdClusterArgs): Problem[] {
    if (args.tls !== "cert-manager" || isClusterScoped(args.tlsIssuer)) {
        return [];
    }
    const own = values.namespace ?? DEFAULT_NAMESPACE;
    const fix = "That is the cluster's namespace, but as an Output it gets the client no Certificate. Remove it.";
    return Object.entries(args.clients ?? {})
        .filter(([name, { namespace }]) => isUnresolved(namespace) && values.clients![name]!.namespace === own)
        .map(([name]) => ({ key: `clients.${name}.namespace`, value: own, fix }));
}
