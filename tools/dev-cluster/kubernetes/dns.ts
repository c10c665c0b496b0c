/** The cluster's CoreDNS, which runs next to the first node's kubelet. */
import * as fs from "fs";
import * as path from "path";

import { restartDaemon, startDaemon, type Context } from "./daemons";
import { CLUSTER_DOMAIN, NODE_ADDRESS, nodesOf } from "./network";
import { kubeconfigOf } from "./pki";
import { findSandbox } from "./sandbox";

/** Starts CoreDNS with the TTL and the cache of the standard manifest, unless the context or `LOCAL_CLUSTER_DNS_CACHE=no` turns it off. */
export function startDns(context: Context): void {
    const cached = context.dnsCache !== false && process.env.LOCAL_CLUSTER_DNS_CACHE !== "no";
    startDaemon(context, "coredns", ["-conf", writeCorefile(context.home, cached)]);
}

/** Turns the DNS cache of a running cluster on or off, to compare the two. */
export async function setDnsCache(home: string, cached: boolean): Promise<void> {
    writeCorefile(home, cached);
    await restartDaemon(findSandbox(home)!, "coredns", nodesOf(1)[0]!, "SIGTERM");
}

function writeCorefile(home: string, cached: boolean): string {
    const file = path.join(home, "Corefile");
    const corefile = `.:53 {
    bind ${NODE_ADDRESS}
    errors
    kubernetes ${CLUSTER_DOMAIN} in-addr.arpa ip6.arpa {
        kubeconfig ${kubeconfigOf(home, "coredns")}
        ttl ${cached ? 30 : 2}
    }
    ${cached ? "cache 30" : ""}
}
`;
    fs.writeFileSync(file, corefile);
    return file;
}
