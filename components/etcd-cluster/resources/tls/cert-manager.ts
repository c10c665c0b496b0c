/**
 * The manifests for `tls: cert-manager`: the members' certificate, the applications' certificates and, if `tlsIssuer`
 * is unset, a private CA. cert-manager owns their Secrets. The pods mount ca.crt, tls.crt and tls.key from the members'
 * Secret.
 */
import * as pulumi from "@pulumi/pulumi";

import { clientCertificateName, namesOf, tlsName } from "../../names";
import { CERT_MANAGER_GROUP, parseIssuer, type IssuerRef } from "../../settings/formats/tls-issuer";
import { isSet, resolved, type Options } from "../../settings/options";
import { FORCED, metadata } from "../shared/metadata";
import { certificateNames } from "./subject-alternative-names";

/** The Kubernetes SDK has no types for these custom resources. */
export interface CertManagerObject {
    apiVersion: string;
    kind: "Issuer" | "Certificate";
    metadata: object;
    spec: object;
}

/** Lifetimes are in hours, written in the canonical form of a Go duration. */
const YEAR = 365 * 24;
const hours = (count: number) => `${count}h0m0s`;
const CA_LIFETIME = { duration: hours(10 * YEAR), renewBefore: hours(2 * YEAR) };
const LIFETIME = { duration: hours(YEAR), renewBefore: hours(Math.floor(YEAR / 3)) };

/** etcd reads every key encoding that cert-manager offers. The tests use PKCS#8. */
const KEY = { algorithm: "ECDSA", size: 256, encoding: "PKCS8" };

function object(options: Options, kind: CertManagerObject["kind"], name: string, spec: object): CertManagerObject {
    return {
        apiVersion: `${CERT_MANAGER_GROUP}/v1`,
        kind,
        // The rollout waits for the certificates (scripts/rollout/certificate.sh), because the provider cannot report
        // why one was not issued.
        metadata: metadata(options, name),
        spec,
    };
}

const issuerOf = (name: string): IssuerRef => ({ name, kind: "Issuer", group: CERT_MANAGER_GROUP });

export function selfSignedIssuer(options: Options): CertManagerObject {
    return object(options, "Issuer", namesOf(options.name).selfSigned, { selfSigned: {} });
}

export function caCertificate(options: Options): CertManagerObject {
    const { ca, selfSigned } = namesOf(options.name);
    return object(options, "Certificate", ca, {
        isCA: true,
        commonName: `${options.name} CA`,
        secretName: ca,
        secretTemplate: { labels: metadata(options, ca).labels },
        ...CA_LIFETIME,
        usages: ["cert sign", "crl sign", "digital signature"],
        // The key never changes, so certificates stay valid when the CA certificate is renewed.
        privateKey: { ...KEY, rotationPolicy: "Never" },
        issuerRef: issuerOf(selfSigned),
    });
}

export function caIssuer(options: Options): CertManagerObject {
    const { ca } = namesOf(options.name);
    return object(options, "Issuer", ca, { ca: { secretName: ca } });
}

interface Request {
    commonName?: unknown;
    subject?: unknown;
    uris?: unknown;
    dnsNames?: unknown;
    ipAddresses?: unknown;
    usages: string[];
}

/** A Certificate from `tlsIssuer` or the private CA, stored in a Secret of the same name. */
function certificate(options: Options, secretName: string, request: Request): CertManagerObject {
    return object(options, "Certificate", secretName, {
        ...request,
        secretName,
        secretTemplate: { labels: metadata(options, secretName).labels },
        ...LIFETIME,
        // etcd rereads the certificate and key at every handshake.
        privateKey: { ...KEY, rotationPolicy: "Always" },
        issuerRef: resolved(options, ["tlsIssuer"], ({ name, tlsIssuer }) =>
            tlsIssuer === undefined ? issuerOf(namesOf(name).ca) : parseIssuer(tlsIssuer),
        ),
    });
}

export function memberCertificate(options: Options): CertManagerObject {
    const { dns, addresses } = certificateNames(options);
    const manifest = certificate(options, tlsName(options.name, options.tlsCaGenerations), {
        // etcd treats the common name as a user name. No user has this one.
        commonName: options.name,
        dnsNames: dns,
        ipAddresses: addresses,
        usages: ["digital signature", "server auth", "client auth"],
    });
    // Running members must not get a pod template whose Secret may never exist.
    return options.tlsMigration ? { ...manifest, metadata: { ...manifest.metadata, annotations: AWAITED } } : manifest;
}

/** Only the Ready condition shows whether the issuer accepted the request. Some issuers require a DNS name. */
const AWAITED = { ...FORCED, "pulumi.com/waitFor": "condition=Ready", "pulumi.com/timeoutSeconds": "120" };

/** A certificate in the application's namespace. `user` is the application's etcd user. */
export function clientCertificate(
    options: Options,
    client: { name: string; login: string },
    namespace: pulumi.Input<string>,
    user: pulumi.Input<string>,
): CertManagerObject {
    // cert-manager requires a common name or an alternative name.
    const withoutCommonName = {
        subject: { organizationalUnits: [user] },
        uris: [pulumi.interpolate`urn:etcd:user:${user}`],
    };
    const identity = client.login === "gateway" ? withoutCommonName : { commonName: user };
    const request = { ...identity, usages: ["digital signature", "client auth"] };
    const manifest = certificate(options, clientCertificateName(options.name, client.name), request);
    // The provider waits for this certificate, because the rollout has already finished.
    return { ...manifest, metadata: { ...manifest.metadata, namespace, annotations: AWAITED } };
}

/** The names of the Certificates, in dependency order. */
export function certificateObjects(options: Options): string[] {
    const members = tlsName(options.name, options.tlsCaGenerations);
    return isSet(options, "tlsIssuer") ? [members] : [namesOf(options.name).ca, members];
}
