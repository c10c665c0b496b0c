import * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { tlsName } from "../../names";
import { isSet } from "../../settings/options";
import { certificateSources } from "../../settings/options/tls-sources";
import type { Context } from "../shared/context";
import { caCertificate, caIssuer, memberCertificate, selfSignedIssuer, type CertManagerObject } from "./cert-manager";
import { tlsSecret, type Certificates } from "./generated-certificates";

/** Returns the resources that provide the Secrets that the pods mount. There is none for `tls: secret` or `tls: off`. */
export function registerMemberCertificate(context: Context, generated: Certificates | undefined): pulumi.Resource[] {
    const { name, parent } = context;
    return [
        ...certificateSources(context.options, "generated").map(
            (options) =>
                new k8s.core.v1.Secret(tlsName(name, options.tlsCaGenerations), tlsSecret(options, generated!), {
                    parent,
                }),
        ),
        ...certificateSources(context.options, "cert-manager").map((options) =>
            registerCertManagerObjects({ ...context, options }),
        ),
    ];
}

/** The objects form a chain, so they are deleted in reverse order and a missing cert-manager causes only one error. */
function registerCertManagerObjects({ name, options, parent }: Context): pulumi.Resource {
    const register = (resource: string, object: CertManagerObject, dependsOn: pulumi.Resource[]) =>
        new k8s.apiextensions.CustomResource(resource, object, { parent, dependsOn });
    const issuers: pulumi.Resource[] = [];
    if (!isSet(options, "tlsIssuer")) {
        const selfSigned = register(`${name}-self-signed`, selfSignedIssuer(options), []);
        const ca = register(`${name}-ca`, caCertificate(options), [selfSigned]);
        issuers.push(register(`${name}-ca`, caIssuer(options), [ca]));
    }
    return register(tlsName(name, options.tlsCaGenerations), memberCertificate(options), issuers);
}
