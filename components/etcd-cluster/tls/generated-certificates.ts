/**
 * The private CAs and the members' certificate for `tls: generated`. The first CA in `tlsCaGenerations` signs. `pulumi
 * up` renews a certificate that is close to expiry and keeps its key, so certificates stay valid when a CA certificate
 * is renewed. A new key means a new CA generation (ca-rotation-guard.ts).
 */
import type * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import * as tls from "@pulumi/tls";

import type { Options } from "../config/options";
import { caName, tlsName } from "../names";
import type { Context } from "../shared/context";
import { secret } from "../shared/secret";
import { certificateSources } from "../shared/tls-sources";
import { certificateNames } from "./subject-alternative-names";

export interface Certificates {
    /** The PEM bundle of all trusted CAs, in the order of `tlsCaGenerations`. */
    ca: pulumi.Output<string>;
    certificate: pulumi.Output<string>;
    key: pulumi.Output<string>;
    /** When the certificate expires, in RFC 3339 format. */
    expiry: pulumi.Output<string>;
    /** The CA that signs new certificates. */
    signer: Authority;
}

const YEAR = 365 * 24;
const CA_HOURS = { validityPeriodHours: 10 * YEAR, earlyRenewalHours: 2 * YEAR };
/**
 * The longest lifetime that all clients accept: Apple's reject a server certificate that is valid for more than 825
 * days. The first `pulumi up` after one year renews it.
 */
const DAYS = 825;
const HOURS = { validityPeriodHours: DAYS * 24, earlyRenewalHours: DAYS * 24 - YEAR };

/** The provider expects usage names with underscores. */
const CA_USES = ["cert_signing", "crl_signing", "digital_signature"];
/** A member uses the same certificate as a server and as a client. */
const USES = ["digital_signature", "server_auth", "client_auth"];

/** A CA's certificate and private key. */
export interface Authority {
    privateKeyPem: pulumi.Output<string>;
    certPem: pulumi.Output<string>;
}

const registerKey = (name: string, opts: pulumi.CustomResourceOptions) =>
    new tls.PrivateKey(name, { algorithm: "ECDSA", ecdsaCurve: "P256" }, opts);

function registerCa(name: string, options: Options, generation: number, opts: pulumi.CustomResourceOptions): Authority {
    const { privateKeyPem } = registerKey(caName(name, generation), opts);
    const { certPem } = new tls.SelfSignedCert(
        caName(name, generation),
        {
            privateKeyPem,
            // Verifiers look up a CA by its subject, so each generation needs a different one.
            subject: { commonName: generation === 1 ? `${options.name} CA` : `${options.name} CA ${generation}` },
            isCaCertificate: true,
            allowedUses: CA_USES,
            ...CA_HOURS,
        },
        opts,
    );
    return { privateKeyPem, certPem };
}

/** Registers a key and a certificate signed by the CA, both named `resource`. `pulumi up` renews the certificate. */
export function registerSignedCertificate(
    { certPem: caCertPem, privateKeyPem: caPrivateKeyPem }: Authority,
    resource: string,
    request: Omit<tls.CertRequestArgs, "privateKeyPem">,
    allowedUses: string[],
    opts: pulumi.CustomResourceOptions,
): Pick<Certificates, "certificate" | "key" | "expiry"> {
    // Java reads only PKCS#8 keys.
    const { privateKeyPem, privateKeyPemPkcs8: key } = registerKey(resource, opts);
    const { certRequestPem } = new tls.CertRequest(resource, { privateKeyPem, ...request }, opts);
    const { certPem: certificate, validityEndTime: expiry } = new tls.LocallySignedCert(
        resource,
        { certRequestPem, caCertPem, caPrivateKeyPem, allowedUses, ...HOURS },
        opts,
    );
    return { certificate, key, expiry };
}

/** Returns undefined unless `tls`, or the mode that it migrates from, is "generated". */
export function registerGeneratedCertificates(context: Context): Certificates | undefined {
    const { name, parent } = context;
    const [options] = certificateSources(context.options, "generated");
    if (options === undefined) {
        return undefined;
    }
    const opts = { parent };
    const [signer, ...others] = options.tlsCaGenerations.map((generation) =>
        registerCa(name, options, generation, opts),
    );
    const names = certificateNames(options);
    // etcd treats the common name as a user name. No user has this one.
    const request = { subject: { commonName: options.name }, dnsNames: names.dns, ipAddresses: names.addresses };
    const bundle = pulumi.all([signer!, ...others].map(({ certPem }) => certPem)).apply((pems) => pems.join(""));
    return { ca: bundle, signer: signer!, ...registerSignedCertificate(signer!, `${name}-tls`, request, USES, opts) };
}

/** The Secret with the members' generated certificate. It has the same keys as a Secret from cert-manager. */
export function tlsSecret(options: Options, { ca, certificate, key }: Certificates): k8s.core.v1.SecretArgs {
    const files = { "ca.crt": ca, "tls.crt": certificate, "tls.key": key };
    return secret(options, tlsName(options.name, options.tlsCaGenerations), files, "kubernetes.io/tls");
}
