import type * as k8s from "@pulumi/kubernetes";

import type { EtcdOptions } from "../config/options";
import { tlsName } from "../names";
import { secret } from "../shared/secret";
import type { Certificates } from "./generated-certificates";

/** The Secret with the members' generated certificate. It has the same keys as a Secret from cert-manager. */
export function tlsSecret(options: EtcdOptions, { ca, certificate, key }: Certificates): k8s.core.v1.SecretArgs {
    const files = { "ca.crt": ca, "tls.crt": certificate, "tls.key": key };
    return secret(options, tlsName(options.name, options.tlsCaGenerations), files, "kubernetes.io/tls");
}
