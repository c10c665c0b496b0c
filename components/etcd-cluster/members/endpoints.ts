/** Where clients outside the Kubernetes cluster connect. */
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";

import type { ClientServiceType } from "../args";
import { memberService } from "./services";
import { CLIENT_PORT, schemeOf } from "../names";
import type { EtcdOptions } from "../config/options";
import { ofOrdinal } from "../config/settings/member-service-options";

/** An IPv6 address needs brackets in a URL. */
const inUrl = (host: string) => (host.includes(":") && !host.startsWith("[") ? `[${host}]` : host);

export const externalEndpoint = (options: EtcdOptions, client: k8s.core.v1.Service) =>
    urlOf(options, options.clientServiceType, client, options.externalHost);

/** Makes a Service for each member, if that is asked for; their URLs by ordinal. None where a gateway is before them, which has one of its own. */
export function memberEndpoints(
    name: string,
    options: EtcdOptions,
    opts: pulumi.CustomResourceOptions,
): pulumi.Output<string[]> {
    const { memberServices, replicas } = options;
    if (memberServices === undefined) {
        return pulumi.output([]);
    }
    const { type, host } = memberServices;
    // Behind it is the balancer of the client Service, if there is one; a node has the ports of all Services.
    const other = type === "NodePort" ? options.externalHost : undefined;
    const urls = Array.from({ length: replicas }, (_, ordinal) => {
        const object = memberService(options, memberServices, ordinal);
        const service = new k8s.core.v1.Service(`${name}-member-${ordinal}`, object, opts);
        return urlOf(options, type, service, host === undefined ? other : ofOrdinal(host, ordinal));
    });
    return pulumi.all(urls).apply((all) => all.filter((url) => url !== undefined));
}

function urlOf(
    { tls }: EtcdOptions,
    type: ClientServiceType,
    service: k8s.core.v1.Service,
    externalHost: pulumi.Input<string> | undefined,
): pulumi.Output<string | undefined> {
    const scheme = schemeOf(tls);
    switch (type) {
        case "ClusterIP":
            return pulumi.output(undefined);
        case "NodePort":
            return pulumi.all([service.spec.ports, externalHost]).apply(([ports, host]) => {
                const port = ports?.[0]?.nodePort;
                return port && host ? `${scheme}://${inUrl(host)}:${port}` : port?.toString();
            });
        case "LoadBalancer":
            return pulumi.all([service.status, externalHost]).apply(([status, given]) => {
                const ingress = status?.loadBalancer?.ingress?.[0];
                const host = given ?? ingress?.hostname ?? ingress?.ip;
                return host && `${scheme}://${inUrl(host)}:${CLIENT_PORT}`;
            });
    }
}
