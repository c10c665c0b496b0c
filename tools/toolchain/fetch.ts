/** HTTP requests for downloads. Node.js ignores HTTPS_PROXY and NO_PROXY, so this applies them as Go and Pulumi do. */
import type { Response } from "undici";

import { proxyFor } from "../../components/etcd-cluster/update/api/proxy";

const TIMEOUT_SECONDS = 8;

/** The proxy for `url`, if there is one that undici supports. */
export function httpProxyFor(url: string): URL | undefined {
    const proxy = proxyFor(url) ?? "";
    return /^https?:/i.test(proxy) && URL.canParse(proxy) ? new URL(proxy) : undefined;
}

/** Fetches `url`, and throws unless that succeeds. The timeout covers only the response headers. */
export async function request(url: string): Promise<Response> {
    // Most commands download nothing, and undici is slow to load.
    const { Agent, fetch, Pool, ProxyAgent } = await import("undici");
    // A redirect can lead to a host for which NO_PROXY decides differently.
    const dispatcher = new Agent({
        factory: (origin, options) => {
            const proxy = httpProxyFor(String(origin));
            return proxy ? new ProxyAgent(proxy.href) : new Pool(origin, options);
        },
    });
    const abort = new AbortController();
    const timer = setTimeout(() => abort.abort(new Error(`no answer in ${TIMEOUT_SECONDS} s`)), TIMEOUT_SECONDS * 1000);
    try {
        const response = await fetch(url, { dispatcher, signal: abort.signal });
        if (!response.ok || !response.body) {
            throw new Error(`${url} answered ${response.status}`);
        }
        return response;
    } catch (error) {
        // undici would keep reconnecting to a proxy that closes its connections.
        await dispatcher.destroy();
        throw error;
    } finally {
        clearTimeout(timer);
    }
}

/** Says how `url` was requested, why that failed, and which variable may help. It omits the proxy's password. */
export function explainFailure(url: string, error: Error): string {
    const proxy = httpProxyFor(url);
    const cause = rootCause(error);
    const direct = proxyFor(url) ? " without the proxy, which is not an http:// or https:// URL" : "";
    const route = proxy ? ` through the proxy ${proxy.host}` : direct;
    const advice = cause.includes("certificate")
        ? "If your network inspects TLS, set NODE_EXTRA_CA_CERTS to the file with its CA certificate."
        : "If your network needs a proxy, check HTTPS_PROXY and NO_PROXY.";
    return `cannot download ${url}${route}: ${cause}\n  ${advice}`;
}

/** fetch wraps every error in "fetch failed". A host with several addresses fails with one error for each. */
function rootCause(error: Error): string {
    if (error instanceof AggregateError) {
        return (error.errors as Error[]).map(rootCause).join(", ");
    }
    return error.cause instanceof Error ? rootCause(error.cause) : error.message;
}
