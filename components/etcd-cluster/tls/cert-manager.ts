/**
 * What cert-manager is asked for with `tls: cert-manager`: the members' certificate, those of applications and, where no issuer is named, a CA
 * of the cluster's own. Their Secrets are cert-manager's; what it puts into the members' one (ca.crt, tls.crt, tls.key) is what pods mount.
 */
import type * as pulumi from "@pulumi/pulumi";

import { derive } from "../util/unresolved";
import { clientCertificateName, namesOf, tlsName } from "../names";
import type { EtcdOptions } from "../config/options";
import type { Client } from "../config/settings/client-options";
import { CERT_MANAGER_GROUP, parseIssuer, type IssuerRef } from "../config/issuer-reference";
import { certificateNames } from "./subject-alternative-names";
import { metadata } from "../shared/metadata";

/** An object of cert-manager's, of which the Kubernetes SDK knows no more than that. */
export interface CertManagerObject {
    apiVersion: string;
    kind: "Issuer" | "Certificate";
    metadata: object;
    spec: object;
}

/** As long as those of `tls: generated`, in the form in which the API server's clients write a duration. */
const YEAR = 365 * 24;
const hours = (count: number) => `${count}h0m0s`;
const CA_TERM = { duration: hours(10 * YEAR), renewBefore: hours(2 * YEAR) };
const TERM = { duration: hours(YEAR), renewBefore: hours(Math.floor(YEAR / 3)) };

/** etcd reads every encoding that cert-manager knows; this is the one that was tried. */
const KEY = { algorithm: "ECDSA", size: 256, encoding: "PKCS8" };

function object(options: EtcdOptions, kind: CertManagerObject["kind"], name: string, spec: object): CertManagerObject {
    return {
        apiVersion: `${CERT_MANAGER_GROUP}/v1`,
        kind,
        // The plugin waits for none of them, for it could not say why there is no certificate: the rollout does, see scripts/rollout/certificate.sh.
        metadata: metadata(options, name),
        spec,
    };
}

const issuerOf = (name: string): IssuerRef => ({ name, kind: "Issuer", group: CERT_MANAGER_GROUP });

/** Signs what is its own key; the CA begins with it. */
export function selfSignedIssuer(options: EtcdOptions): CertManagerObject {
    return object(options, "Issuer", namesOf(options.name).selfSigned, { selfSigned: {} });
}

export function caCertificate(options: EtcdOptions): CertManagerObject {
    const { ca, selfSigned } = namesOf(options.name);
    return object(options, "Certificate", ca, {
        isCA: true,
        commonName: `${options.name} CA`,
        secretName: ca,
        secretTemplate: { labels: metadata(options, ca).labels },
        ...CA_TERM,
        usages: ["cert sign", "crl sign", "digital signature"],
        // The same key for ever: certificates by the old and the new form of the CA are good with either.
        privateKey: { ...KEY, rotationPolicy: "Never" },
        issuerRef: issuerOf(selfSigned),
    });
}

export function caIssuer(options: EtcdOptions): CertManagerObject {
    const { ca } = namesOf(options.name);
    return object(options, "Issuer", ca, { ca: { secretName: ca } });
}

/** Whom a certificate is made out to, and for what. */
interface Request {
    commonName: unknown;
    dnsNames?: unknown;
    ipAddresses?: unknown;
    usages: string[];
}

/** By the named issuer, or by the CA of the cluster's own; in a Secret of the same name. */
function certificate(options: EtcdOptions, secretName: string, request: Request): CertManagerObject {
    return object(options, "Certificate", secretName, {
        ...request,
        secretName,
        secretTemplate: { labels: metadata(options, secretName).labels },
        ...TERM,
        // etcd reads certificate and key at every handshake.
        privateKey: { ...KEY, rotationPolicy: "Always" },
        issuerRef:
            options.tlsIssuer === undefined
                ? issuerOf(namesOf(options.name).ca)
                : derive({ text: options.tlsIssuer }, ({ text }: { text: string }) => parseIssuer(text)!),
    });
}

export function memberCertificate(options: EtcdOptions): CertManagerObject {
    const { dns, addresses } = certificateNames(options);
    return certificate(options, tlsName(options.name, options.tlsCaGenerations), {
        // With client certificates this is the name of a user, who does not exist.
        commonName: options.name,
        dnsNames: dns,
        ipAddresses: addresses,
        usages: ["digital signature", "server auth", "client auth"],
    });
}

/** Nothing but its own condition says whether the issuer takes it; some refuse a certificate without a DNS name. */
const AWAITED = { "pulumi.com/waitFor": "condition=Ready", "pulumi.com/timeoutSeconds": "120" };

/** For an application, in its own namespace. `user` is its name in etcd. */
export function clientCertificate(options: EtcdOptions, client: Client, user: pulumi.Input<string>): CertManagerObject {
    const namespace = client.namespace ?? options.namespace;
    const request = { commonName: user, usages: ["digital signature", "client auth"] };
    const made = certificate({ ...options, namespace }, clientCertificateName(options.name, client.name), request);
    // No rollout waits for it.
    return { ...made, metadata: { ...made.metadata, annotations: AWAITED } };
}

/** Names of the Certificates, each after the one that it needs. */
export function certificateObjects(options: EtcdOptions): string[] {
    const own = tlsName(options.name, options.tlsCaGenerations);
    return options.tlsIssuer === undefined ? [namesOf(options.name).ca, own] : [own];
}
