// Lets this process speak TLS to clusters that made CAs of their own, by the outputs of their stacks.
import { isIP } from "net";
import { checkServerIdentity, createSecureContext, rootCertificates } from "tls";
import { Agent, setGlobalDispatcher } from "undici";

import type { Identity } from "./certificates";

const trusted = new Map<string, string>();

/** What this process shows to members that ask for a certificate. */
let identity: Identity | undefined;

/** The same, on a cluster whose members want to see a certificate by one of those CAs. */
export function trustAs(mine: Identity, cluster: string, cas: string): void {
    identity = mine;
    trusted.delete(cluster);
    trust(cluster, cas);
}

/**
 * Members of that cluster are trusted by those CAs from now on, and by none that was given for it before; under every name of their
 * certificate and, in these tests, by address. New connections are verified so; requests under way are not disturbed.
 */
export function trust(cluster: string, cas: string): void {
    if (trusted.get(cluster) === cas) {
        return;
    }
    trusted.set(cluster, cas);
    const checkIdentity: typeof checkServerIdentity = (host, certificate) =>
        // No certificate is made out to the address of a pod.
        isIP(host) ? undefined : checkServerIdentity(host, certificate);
    // Made once: else each connection, also one that is refused, reads all these certificates anew.
    const secureContext = createSecureContext({ ca: [...rootCertificates, ...trusted.values()], ...identity });
    setGlobalDispatcher(new Agent({ connect: { secureContext, checkServerIdentity: checkIdentity } }));
}
