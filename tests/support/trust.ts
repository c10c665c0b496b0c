// Lets this process connect to clusters that have their own CAs, using the CAs from their stack outputs.
import { isIP } from "net";
import { checkServerIdentity, createSecureContext, rootCertificates } from "tls";
import { Agent, setGlobalDispatcher } from "undici";

import type { Identity } from "./certificates";

const trusted = new Map<string, string>();

/** The certificate that this process presents to members that require one. */
let identity: Identity | undefined;

/** Like {@link trust}, for a cluster that requires a client certificate from one of those CAs. */
export function trustAs(mine: Identity, cluster: string, cas: string): void {
    identity = mine;
    trusted.delete(cluster);
    trust(cluster, cas);
}

/**
 * Trusts these CAs for the cluster, replacing any earlier ones. Members are accepted under every name in their
 * certificate, and by IP address. Only new connections are affected.
 */
export function trust(cluster: string, cas: string): void {
    if (trusted.get(cluster) === cas) {
        return;
    }
    trusted.set(cluster, cas);
    const checkIdentity: typeof checkServerIdentity = (host, certificate) =>
        // No certificate contains a pod's IP address.
        isIP(host) ? undefined : checkServerIdentity(host, certificate);
    // Create the context once. Otherwise every connection, even a refused one, parses all the certificates again.
    const secureContext = createSecureContext({ ca: [...rootCertificates, ...trusted.values()], ...identity });
    setGlobalDispatcher(new Agent({ connect: { secureContext, checkServerIdentity: checkIdentity } }));
}
