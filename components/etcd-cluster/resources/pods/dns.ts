/** The pods' resolver settings. */
import type * as k8s from "@pulumi/kubernetes";

import { memberHost, stableHost } from "../../names";
import type { Options } from "../../settings/options";

const KUBERNETES_NDOTS = 5;

/**
 * A name with fewer than `ndots` dots is first tried in every search domain, including those of the node. musl, which the toolbox and
 * the archiver use, gives up if one of them answers SERVFAIL or without data. A final dot is no alternative, because the members'
 * names are stored in peer URLs and certificates.
 */
export function resolverSettings({
    stableAddresses,
    clusterDomain,
}: Options<"clusterDomain">): Pick<k8s.types.input.core.v1.PodSpec, "dnsConfig"> {
    const host = (stableAddresses ? stableHost : memberHost)("name", 0, "namespace", clusterDomain);
    const dots = host.split(".").length - 1;
    return dots < KUBERNETES_NDOTS ? { dnsConfig: { options: [{ name: "ndots", value: String(dots) }] } } : {};
}
