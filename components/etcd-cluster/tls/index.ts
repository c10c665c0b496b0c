/** Registers the members' certificate. */
import * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { tlsName } from "../names";
import type { Context } from "../shared/context";
import { caCertificate, caIssuer, memberCertificate, selfSignedIssuer, type CertManagerObject } from "./cert-manager";
import type { Certificates } from "./generated-certificates";
import { tlsSecret } from "./secret";
import { sourcesWith } from "./sources";

/** Returns the resources that provide the Secrets that the pods mount. There is none for `tls: secret` or `tls: off`. */
export function registerMemberCertificate(context: Context, generated: Certificates | undefined): pulumi.Resource[] {
    const { name, parent } = context;
    return [
        ...sourcesWith("generated", context.options).map(
            (options) =>
                new k8s.core.v1.Secret(tlsName(name, options.tlsCaGenerations), tlsSecret(options, generated!), {
                    parent,
                }),
        ),
        ...sourcesWith("cert-manager", context.options).map((options) =>
            registerCertManagerObjects({ ...context, options }),
        ),
    ];
}

/** The objects form a chain, so they are deleted in reverse order and a missing cert-manager causes only one error. */
function registerCertManagerObjects({ name, options, parent }: Context): pulumi.Resource {
    const register = (resource: string, object: CertManagerObject, dependsOn: pulumi.Resource[]) =>
        new k8s.apiextensions.CustomResource(resource, object, { parent, dependsOn });
    const issuers: pulumi.Resource[] = [];
    if (options.tlsIssuer === undefined) {
        const selfSigned = register(`${name}-self-signed`, selfSignedIssuer(options), []);
        const ca = register(`${name}-ca`, caCertificate(options), [selfSigned]);
        issuers.push(register(`${name}-ca`, caIssuer(options), [ca]));
    }
    return register(tlsName(name, options.tlsCaGenerations), memberCertificate(options), issuers);
}
