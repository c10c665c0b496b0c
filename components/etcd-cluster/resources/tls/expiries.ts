/** When the generated certificates expire. The alert has these dates in its rule, and `etcd-cluster` reads them from a ConfigMap. */
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";

import { CURRENT_CA, EXPIRIES, INHERITED_LIFETIME, namesOf, PREVIOUS_CA } from "../../names";
import { allOf, type After, type Context } from "../shared/context";
import { metadata } from "../shared/metadata";
import type { Certificates } from "./generated-certificates";

/** Times in RFC 3339 format, by a description of the certificate. */
export type Expiries = Record<string, string>;

/** The ConfigMap is updated after the Secrets, so that it never has the date of a certificate that an interrupted update did not deliver. */
export function registerExpiries(
    { name, options, parent }: Context,
    certificates: Certificates | undefined,
    ofClients: Record<string, pulumi.Output<string>>,
    after: After<"rolledOut" | "delivered">,
): pulumi.Output<Expiries> | undefined {
    if (!certificates) {
        return undefined;
    }
    const { expiry, signer, inheritsLifetime } = certificates;
    const expiries = pulumi
        .all([expiry, signer.expiry, certificates.firstCaExpiry, pulumi.output(ofClients)])
        .apply(([members, ca, firstCa, clients]): Expiries => ({
            "the members' certificate": members,
            ...Object.fromEntries(
                Object.entries(clients).map(([client, end]) => [`the certificate of client ${client}`, end]),
            ),
            [CURRENT_CA]: ca,
            ...(firstCa !== ca && { [PREVIOUS_CA]: firstCa }),
        }));
    const data = {
        [EXPIRIES]: expiries.apply((all) => JSON.stringify(all)),
        [INHERITED_LIFETIME]: inheritsLifetime.apply(String),
    };
    const configMap = { metadata: metadata(options, namesOf(options.name).certificates), data };
    new k8s.core.v1.ConfigMap(namesOf(name).certificates, configMap, { parent, dependsOn: allOf(after) });
    return expiries;
}
