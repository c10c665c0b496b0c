/**
 * The private CAs and the members' certificate for `tls: generated`. The first CA in `tlsCaGenerations` signs. `pulumi
 * up` renews a certificate that is close to expiry and keeps its key, so certificates stay valid when a CA certificate
 * is renewed. A new key means a new CA generation (update/guards/ca-rotation.ts).
 */
import type * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import * as tls from "@pulumi/tls";

import { caName, tlsName } from "../../names";
import { input, type Options } from "../../settings/options";
import { certificateSources } from "../../settings/options/tls-sources";
import { millisecondsIn } from "../../settings/values/durations";
import type { Context } from "../shared/context";
import { remember } from "../shared/remember";
import { secret } from "../shared/secret";
import { certificateNames, commonName } from "./subject-alternative-names";

export interface Certificates {
    /** The PEM bundle of all trusted CAs, in the order of `tlsCaGenerations`. */
    ca: pulumi.Output<string>;
    certificate: pulumi.Output<string>;
    key: pulumi.Output<string>;
    /** When the certificate expires, in RFC 3339 format. */
    expiry: pulumi.Output<string>;
    /** The CA that signs new certificates. */
    signer: Authority;
    /** When the signing CA's first certificate expires. Clients may still hold it after it was reissued. */
    firstCaExpiry: pulumi.Output<string>;
    /** Whether the stack is older than `tlsLifetime`, and has not set it. */
    inheritsLifetime: pulumi.Output<boolean>;
}

const YEAR = 365 * 24;
const hoursIn = (duration: string): number => Math.floor(millisecondsIn(duration) / 3_600_000);

/** The default lifetimes of a new stack and of one that is older than `tlsLifetime`. 825 days is the longest that Apple's clients accept. */
const LIFETIME = { new: "4y", inherited: "825d" };

/** The provider expects usage names with underscores. */
const CA_USES = ["cert_signing", "crl_signing", "digital_signature"];
/** A member uses the same certificate as a server and as a client. */
const USES = ["digital_signature", "server_auth", "client_auth"];

export interface Authority {
    privateKeyPem: pulumi.Output<string>;
    certPem: pulumi.Output<string>;
    expiry: pulumi.Output<string>;
    /** The lifetime of the certificates that this CA signs. */
    hours: pulumi.Output<number>;
}

const registerKey = (name: string, opts: pulumi.CustomResourceOptions) =>
    new tls.PrivateKey(name, { algorithm: "ECDSA", ecdsaCurve: "P256" }, opts);

function registerCa(
    name: string,
    options: Options,
    generation: number,
    hours: pulumi.Output<number>,
    opts: pulumi.CustomResourceOptions,
): Authority {
    const { privateKeyPem } = registerKey(caName(name, generation), opts);
    const { certPem, validityEndTime: expiry } = new tls.SelfSignedCert(
        caName(name, generation),
        {
            privateKeyPem,
            // Verifiers look up a CA by its subject, so each generation needs a different one.
            subject: { commonName: generation === 1 ? `${options.name} CA` : `${options.name} CA ${generation}` },
            isCaCertificate: true,
            allowedUses: CA_USES,
            validityPeriodHours: 10 * YEAR,
            // The CA is renewed early enough that no certificate that it signs outlives it.
            earlyRenewalHours: hours.apply((signed) => Math.max(2 * YEAR, signed)),
        },
        opts,
    );
    return { privateKeyPem, certPem, expiry, hours };
}

/** Registers a key and a certificate signed by the CA, both named `resource`. `pulumi up` renews the certificate after a year, or after half its life. */
export function registerSignedCertificate(
    { certPem: caCertPem, privateKeyPem: caPrivateKeyPem, hours }: Authority,
    resource: string,
    request: Omit<tls.CertRequestArgs, "privateKeyPem">,
    allowedUses: string[],
    opts: pulumi.CustomResourceOptions,
): Pick<Certificates, "certificate" | "key" | "expiry"> {
    // Java reads only PKCS#8 keys.
    const { privateKeyPem, privateKeyPemPkcs8: key } = registerKey(resource, opts);
    const { certRequestPem } = new tls.CertRequest(resource, { privateKeyPem, ...request }, opts);
    const earlyRenewalHours = hours.apply((all) => all - Math.min(YEAR, Math.floor(all / 2)));
    const { certPem: certificate, validityEndTime: expiry } = new tls.LocallySignedCert(
        resource,
        { certRequestPem, caCertPem, caPrivateKeyPem, allowedUses, validityPeriodHours: hours, earlyRenewalHours },
        opts,
    );
    return { certificate, key, expiry };
}

/** Returns undefined unless `tls`, or the mode that it migrates from, is "generated". */
export function registerGeneratedCertificates(context: Context): Certificates | undefined {
    const { name, parent } = context;
    const first = context.isFirst.then((isFirst) => (isFirst ? LIFETIME.new : LIFETIME.inherited));
    // Registered in every mode: the Stash inherits `protect`, so a migration to another mode could not delete it.
    const fallback = remember(context, "tls-lifetime", first);
    const [options] = certificateSources(context.options, "generated");
    if (options === undefined) {
        return undefined;
    }
    const opts = { parent };
    const chosen = input(options, "tlsLifetime");
    const hours = pulumi.output(chosen ?? fallback).apply(hoursIn);
    const [signer, ...others] = options.tlsCaGenerations.map((generation) =>
        registerCa(name, options, generation, hours, opts),
    );
    const names = certificateNames(options);
    const request = { subject: { commonName: commonName(options) }, dnsNames: names.dns, ipAddresses: names.addresses };
    const bundle = pulumi.all([signer!, ...others].map(({ certPem }) => certPem)).apply((pems) => pems.join(""));
    const firstCa = new pulumi.Stash(
        `${caName(name, options.tlsCaGenerations[0]!)}-first-expiry`,
        { input: signer!.expiry },
        { parent, ignoreChanges: ["input"] },
    );
    return {
        ca: bundle,
        signer: signer!,
        firstCaExpiry: firstCa.output as pulumi.Output<string>,
        inheritsLifetime: fallback.apply((lifetime) => chosen === undefined && lifetime === LIFETIME.inherited),
        ...registerSignedCertificate(signer!, `${name}-tls`, request, USES, opts),
    };
}

/** The Secret with the members' generated certificate. It has the same keys as a Secret from cert-manager. */
export function tlsSecret(options: Options, { ca, certificate, key }: Certificates): k8s.core.v1.SecretArgs {
    const files = { "ca.crt": ca, "tls.crt": certificate, "tls.key": key };
    return secret(options, tlsName(options.name, options.tlsCaGenerations), files, "kubernetes.io/tls");
}
