/** Registers the Services that clients connect to, and computes their URLs. */
import type { V1ServiceSpec } from "@kubernetes/client-node";
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";

import { CLIENT_PORT, clusterUrl, MEMBER_LABEL, memberHost, ordinalsOf, stableHost } from "../../names";
import { withOrdinal } from "../../settings/formats/member-services";
import { input, resolved, type Options } from "../../settings/options";
import { schemeOf } from "../../settings/options/tls-sources";
import type { ClientServiceType } from "../../settings/types/network";
import { unwrap } from "../../util/awaiting";
import { resourceHook } from "../../util/hooks";
import { derive } from "../../util/unresolved";
import { allOf, type After, type Context } from "../shared/context";
import { clientService, memberService } from "./services";

/** The URLs that become the component's outputs. */
export interface Endpoints {
    endpoint: pulumi.Output<string>;
    endpoints: pulumi.Output<string[]>;
    externalEndpoint: pulumi.Output<string | undefined>;
    externalEndpoints: pulumi.Output<string[]>;
}

/** The Services wait for the pods' prerequisites, so that no load balancer is paid for if the pods cannot start. */
export function registerEndpoints(context: Context, after: After<"prepared">): Endpoints {
    const { name, options, parent, applied } = context;
    const opts = { parent, dependsOn: allOf(after), hooks: { beforeUpdate: [refuseOtherClass(name)] } };
    // An existing Service never gains the label, because it would lose the running pods that lack it.
    const ignoreChanges = [`spec.selector["${MEMBER_LABEL}"]`];
    const client = new k8s.core.v1.Service(`${name}-client`, clientService(options), { ...opts, ignoreChanges });
    const scheme = schemeOf(options);
    const ordinals = ordinalsOf(options.replicas);
    const hostOf = options.stableAddresses ? stableHost : memberHost;
    const domain = pulumi.all([input(options, "namespace"), input(options, "clusterDomain")]);
    return {
        endpoint: domain.apply((parts) => clusterUrl(scheme, options.name, ...parts)),
        endpoints: domain.apply((parts) =>
            ordinals.map((ordinal) => `${scheme}://${hostOf(options.name, ordinal, ...parts)}:${CLIENT_PORT}`),
        ),
        externalEndpoint: asOutput(
            resolved(options, ["clientServiceType", "externalHost"], (plain) =>
                urlOf(plain, plain.clientServiceType, applied(client), plain.externalHost),
            ),
        ),
        externalEndpoints: registerMemberServices(context, opts),
    };
}

/** Returns the URLs by ordinal. ClusterIP Services have none: the gateway in front of them has its own address. */
function registerMemberServices(
    { name, options, applied }: Context,
    opts: pulumi.CustomResourceOptions,
): pulumi.Output<string[]> {
    if (!options.layout.memberServices) {
        return pulumi.output([]);
    }
    const urls = ordinalsOf(options.replicas).map((ordinal) => {
        const service = new k8s.core.v1.Service(`${name}-member-${ordinal}`, memberService(options, ordinal), opts);
        return asOutput(
            resolved(options, ["memberServices"], (plain) => memberServiceUrl(plain, applied(service), ordinal)),
        );
    });
    return pulumi.all(urls).apply((all) => all.filter((url) => url !== undefined));
}

function memberServiceUrl(
    options: Options<"memberServices">,
    service: pulumi.Output<k8s.core.v1.Service>,
    ordinal: number,
): pulumi.Output<string | undefined> {
    const { type, host } = options.memberServices!;
    // A node serves the ports of every Service, but a load balancer at `externalHost` serves only the client Service.
    const defaultHost = type === "NodePort" ? input(options, "externalHost") : undefined;
    return asOutput(
        derive(host === undefined ? defaultHost : withOrdinal(host, ordinal), (name) =>
            urlOf(options, type, service, name),
        ),
    );
}

/** The engine flattens nested Outputs, but their types do not say so. */
const asOutput = (url: unknown) => pulumi.output(url as pulumi.Output<string | undefined>);

/** An IPv6 address needs brackets in a URL. */
const urlHost = (host: string) => (host.includes(":") && !host.startsWith("[") ? `[${host}]` : host);

function urlOf(
    options: Options,
    type: ClientServiceType,
    service: pulumi.Output<k8s.core.v1.Service>,
    externalHost: string | undefined,
): pulumi.Output<string | undefined> {
    const scheme = schemeOf(options);
    switch (type) {
        case "ClusterIP":
            return pulumi.output(undefined);
        case "NodePort":
            return service.spec.ports.apply((ports) => {
                const port = ports?.[0]?.nodePort;
                return port && externalHost ? `${scheme}://${urlHost(externalHost)}:${port}` : port?.toString();
            });
        case "LoadBalancer":
            return service.status.apply((status) => {
                const ingress = status?.loadBalancer?.ingress?.[0];
                const host = externalHost ?? ingress?.hostname ?? ingress?.ip;
                return host && `${scheme}://${urlHost(host)}:${CLIENT_PORT}`;
            });
    }
}

/**
 * A Service's `beforeUpdate` hook. Kubernetes cannot change the class of a load balancer, and its error names no remedy. A webhook
 * may have given the live Service a class, which the user may then name.
 */
const refuseOtherClass = (name: string): pulumi.ResourceHook =>
    resourceHook(`${name}-load-balancer`, async ({ oldInputs, oldOutputs, newInputs }) => {
        const specs = await unwrap({ before: oldInputs?.spec, live: oldOutputs?.spec, after: newInputs?.spec });
        const { before, live, after } = specs as Record<string, V1ServiceSpec | undefined>;
        const staysBalancer = live?.type === "LoadBalancer" && after?.type === "LoadBalancer";
        if (staysBalancer && [before, live].every((spec) => spec?.loadBalancerClass !== after.loadBalancerClass)) {
            throw new Error(
                "refused, the Service was not changed:\n  loadBalancerClass cannot be changed on an existing load balancer. Revert it, or first run pulumi up with the type ClusterIP. That deletes the load balancer and its address.",
            );
        }
    });
