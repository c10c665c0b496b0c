/** Verifies an assumption of `isIssuedTo`: a client whose namespace is an Output is not in the cluster's namespace. */
import type { EtcdClusterArgs } from "../args";
import { isUnresolved } from "../util/unresolved";
import { isClusterScoped } from "../tls/issuer-reference";
import { SETTINGS } from "../features";
import type { Problem } from "../config/problem";

/** One problem for each client that would lack its Certificate. `values` are the resolved `args`. */
export function clientNamespaceProblems(args: EtcdClusterArgs, values: EtcdClusterArgs): Problem[] {
    if (args.tls !== "cert-manager" || isClusterScoped(args.tlsIssuer)) {
        return [];
    }
    const own = values.namespace ?? SETTINGS.namespace.default;
    const fix = "That is the cluster's namespace, but as an Output it gets the client no Certificate. Remove it.";
    return Object.entries(args.clients ?? {})
        .filter(([name, { namespace }]) => isUnresolved(namespace) && values.clients![name]!.namespace === own)
        .map(([name]) => ({ key: `clients.${name}.namespace`, value: own, fix }));
}
