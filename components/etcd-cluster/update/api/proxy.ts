/** Chooses the proxy for the API server as the provider does, by Go's rules. The client library ignores these variables. */
import { BlockList, isIPv4 } from "net";

import { attempt } from "../../util/attempt";

/** The proxy's URL, or undefined for a direct connection. */
export function proxyFor(server: string, env: NodeJS.ProcessEnv = process.env): string | undefined {
    const variable = (name: string): string | undefined => env[name] || env[name.toLowerCase()];
    if (!URL.canParse(server)) {
        return undefined;
    }
    const { protocol, hostname, port } = new URL(server);
    const proxy = variable(protocol === "https:" ? "HTTPS_PROXY" : "HTTP_PROXY");
    const host = hostname.replace(/^\[|\]$/g, "");
    const exceptions = ["localhost", "127.0.0.0/8", "::1", ...(variable("NO_PROXY") ?? "").toLowerCase().split(",")];
    const withoutPort = (entry: string): string => entry.trim().replace(new RegExp(`^([^:]*):${port || 443}$`), "$1");
    if (!proxy || exceptions.some((entry) => covers(withoutPort(entry), host))) {
        return undefined;
    }
    return proxy.includes("://") ? proxy : `http://${proxy}`;
}

/** A name covers its subdomains too, and with a leading dot only those. */
function covers(entry: string, host: string): boolean {
    const [network = "", prefix] = entry.split("/");
    if (prefix === undefined) {
        return entry === "*" || entry === host || (entry !== "" && host.endsWith(entry.replace(/^(\*?\.)?/, ".")));
    }
    const family = isIPv4(host) ? "ipv4" : "ipv6";
    const range = new BlockList();
    // The list stays empty if the range is malformed, or of the other family.
    attempt(() => range.addSubnet(network, Number(prefix), family));
    return /^\d+$/.test(prefix) && range.check(host, family);
}
