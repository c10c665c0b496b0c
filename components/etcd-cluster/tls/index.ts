/** Registers the members' certificate. */
import * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { tlsName } from "../names";
import type { Context } from "../shared/context";
import { caCertificate, caIssuer, memberCertificate, selfSignedIssuer, type CertManagerObject } from "./cert-manager";
import type { Certificates } from "./generated-certificates";
import { tlsSecret } from "./secret";

/** Returns the resource that provides the Secret that the pods mount. There is none with `tls: secret` or `tls: off`. */
export function registerMemberCertificate(context: Context, generated: Certificates | undefined): pulumi.Resource[] {
    const { name, options, parent } = context;
    if (generated) {
        return [
            new k8s.core.v1.Secret(tlsName(name, options.tlsCaGenerations), tlsSecret(options, generated), { parent }),
        ];
    }
    return options.tls === "cert-manager" ? [registerCertManagerObjects(context)] : [];
}

/** The objects form a chain, so they are deleted in reverse order and a missing cert-manager causes only one error. */
function registerCertManagerObjects({ name, options, parent }: Context): pulumi.Resource {
    const register = (role: string, object: CertManagerObject, dependsOn: pulumi.Resource[]) =>
        new k8s.apiextensions.CustomResource(`${name}-${role}`, object, { parent, dependsOn });
    const issuers: pulumi.Resource[] = [];
    if (options.tlsIssuer === undefined) {
        const selfSigned = register("self-signed", selfSignedIssuer(options), []);
        const ca = register("ca", caCertificate(options), [selfSigned]);
        issuers.push(register("ca", caIssuer(options), [ca]));
    }
    return register("tls", memberCertificate(options), issuers);
}
