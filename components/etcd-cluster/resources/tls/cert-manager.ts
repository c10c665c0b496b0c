/**
 * The manifests for `tls: cert-manager`: the members' certificate, the applications' certificates and, if `tlsIssuer`
 * is unset, a private CA. cert-manager owns their Secrets. The pods mount ca.crt, tls.crt and tls.key from the members'
 * Secret.
 */
import * as pulumi from "@pulumi/pulumi";

import { clientCertificateName, namesOf, tlsName } from "../../names";
import type { ClientLayout } from "../../settings/formats/clients";
import { CERT_MANAGER_GROUP, parseIssuer, type IssuerRef } from "../../settings/formats/tls-issuer";
import { isSet, resolved, type Options } from "../../settings/options";
import { certManagerLifetimeMs } from "../../settings/options/cert-manager-lifetime";
import { EtcdTlsKeyAlgorithm } from "../../settings/types/tls";
import { omitUndefined } from "../../util/omit-undefined";
import { withClientMetadata } from "../shared/client-metadata";
import { annotationsOf, FORCED, metadata, unforcedMetadata, type Metadata } from "../shared/metadata";
import { certificateNames, commonName } from "./subject-alternative-names";

/** The Kubernetes SDK has no types for these custom resources. */
export interface CertManagerObject {
    apiVersion: string;
    kind: "Issuer" | "Certificate";
    metadata: object;
    spec: object;
}

/** A duration of at least a minute, in the canonical form of Go, in which cert-manager writes it back. */
function goDuration(milliseconds: number): string {
    const seconds = Math.floor(milliseconds / 1000);
    const hours = Math.floor(seconds / 3600);
    return `${hours > 0 ? `${hours}h` : ""}${Math.floor(seconds / 60) % 60}m${seconds % 60}s`;
}

const YEAR_MS = 365 * 24 * 3_600_000;
const CA_LIFETIME = { duration: goDuration(10 * YEAR_MS), renewBefore: goDuration(2 * YEAR_MS) };

/** etcd reads every key encoding that cert-manager offers. The tests use PKCS#8. */
function privateKey(choice: EtcdTlsKeyAlgorithm, rotationPolicy: "Always" | "Never"): object {
    const [algorithm, size] = choice.split("-");
    return { algorithm, size: Number(size), encoding: "PKCS8", rotationPolicy };
}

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

/** The metadata that cert-manager gives to a Certificate's Secret. */
function secretMetadata(options: Options, secretName: string): Pick<Metadata, "labels" | "annotations"> {
    const { labels, annotations } = unforcedMetadata(options, secretName);
    return omitUndefined({ labels, annotations });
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
        secretTemplate: secretMetadata(options, ca),
        ...CA_LIFETIME,
        usages: ["cert sign", "crl sign", "digital signature"],
        // The key never changes, so certificates stay valid when the CA certificate is renewed.
        privateKey: privateKey(EtcdTlsKeyAlgorithm.Ecdsa256, "Never"),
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
    usages: pulumi.Input<string[]>;
}

/** A Certificate from `tlsIssuer` or the private CA, stored in a Secret of the same name. */
function certificate(options: Options, secretName: string, request: Request, client?: ClientLayout): CertManagerObject {
    const secretTemplate = secretMetadata(options, secretName);
    return object(options, "Certificate", secretName, {
        ...request,
        secretName,
        secretTemplate: client ? withClientMetadata(secretTemplate, client) : secretTemplate,
        duration: resolved(options, ["tlsLifetime"], (plain) => goDuration(certManagerLifetimeMs(plain))),
        renewBefore: resolved(options, ["tlsLifetime"], (plain) => goDuration(certManagerLifetimeMs(plain) / 3)),
        // etcd rereads the certificate and key at every handshake. Only this policy lets cert-manager change the algorithm.
        privateKey: resolved(options, ["tlsKeyAlgorithm"], ({ tlsKeyAlgorithm }) =>
            privateKey(tlsKeyAlgorithm ?? EtcdTlsKeyAlgorithm.Ecdsa256, "Always"),
        ),
        issuerRef: resolved(options, ["tlsIssuer"], ({ name, tlsIssuer }) =>
            tlsIssuer === undefined ? issuerOf(namesOf(name).ca) : parseIssuer(tlsIssuer),
        ),
    });
}

export function memberCertificate(options: Options): CertManagerObject {
    const { dns, addresses } = certificateNames(options);
    const manifest = certificate(options, tlsName(options.name, options.tlsCaGenerations), {
        commonName: commonName(options),
        dnsNames: dns,
        ipAddresses: addresses,
        usages: resolved(options, ["tlsKeyAlgorithm"], ({ tlsKeyAlgorithm }) => [
            "digital signature",
            // The RSA key exchange of TLS 1.2 encrypts with the server's key.
            ...(tlsKeyAlgorithm?.startsWith("RSA") ? ["key encipherment"] : []),
            "server auth",
            "client auth",
        ]),
    });
    // Running members must not get a pod template whose Secret may never exist.
    const annotations = annotationsOf(options, AWAITED);
    return options.tlsMigration ? { ...manifest, metadata: { ...manifest.metadata, annotations } } : manifest;
}

/** Only the Ready condition shows whether the issuer accepted the request. Some issuers require a DNS name. */
const AWAITED = { ...FORCED, "pulumi.com/waitFor": "condition=Ready", "pulumi.com/timeoutSeconds": "120" };

/** A certificate in the application's namespace. `user` is the application's etcd user. */
export function clientCertificate(
    options: Options,
    client: ClientLayout,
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
    const manifest = certificate(options, clientCertificateName(options.name, client.name), request, client);
    // The provider waits for this certificate, because the rollout has already finished.
    return { ...manifest, metadata: { ...manifest.metadata, namespace, annotations: annotationsOf(options, AWAITED) } };
}

/** The names of the Certificates, in dependency order. */
export function certificateObjects(options: Options): string[] {
    const members = tlsName(options.name, options.tlsCaGenerations);
    return isSet(options, "tlsIssuer") ? [members] : [namesOf(options.name).ca, members];
}

/** The settings that an issuer may refuse, as a text for the rollout. Undefined if none is set. */
export function certificateSettings(options: Options): pulumi.Input<string> | undefined {
    const chosen = (["tlsKeyAlgorithm", "tlsLifetime"] as const).filter((key) => isSet(options, key));
    return chosen.length > 0
        ? resolved(options, chosen, (plain) => chosen.map((key) => plain[key]).join(" "))
        : undefined;
}
