/**
 * Checks the members' certificate as etcd and its peers would. Running members keep their connections, so a defect shows only once
 * one of them restarts. A finding blocks restarts, so this reports only what is certain to fail.
 */
import { createPrivateKey, type X509Certificate } from "crypto";

import { attempt } from "../util/attempt";
import { coversHost, parseCertificates } from "../util/certificates";

const USAGES = { serverAuth: "1.3.6.1.5.5.7.3.1", clientAuth: "1.3.6.1.5.5.7.3.2" };
const ANY_USAGE = "2.5.29.37.0";
/** This machine's clock may be behind the issuer's. */
const CLOCK_SKEW_MS = 3_600_000;

export interface CertificateFiles {
    certificate: string;
    key: string;
    /** All CAs that the members trust. */
    cas: string;
}

export interface Demands {
    hosts: string[];
    usages: (keyof typeof USAGES)[];
}

/** Describes the first defect, if there is one. */
export function findCertificateDefect(files: CertificateFiles, { hosts, usages }: Demands): string | undefined {
    const [own, ...rest] = parseCertificates(files.certificate);
    const intermediates = rest.filter((each) => each !== undefined);
    const cas = parseCertificates(files.cas).filter((each) => each !== undefined);
    const key = attempt(() => createPrivateKey(files.key));
    if (!own || !key || cas.length === 0) {
        return `${own ? (key ? "ca.crt" : "tls.key") : "tls.crt"} is missing, encrypted or not in PEM format`;
    }
    if (!own.checkPrivateKey(key)) {
        return intermediates.some((each) => each.checkPrivateKey(key))
            ? "tls.crt must begin with the members' own certificate, followed by the intermediate CAs"
            : "tls.key does not belong to the certificate in tls.crt";
    }
    const chains = chainsOf(own, intermediates, cas);
    if (chains.length === 0) {
        return `the certificate does not lead to a CA in ca.crt, so tls.crt lacks an intermediate CA, or ca.crt is wrong. Its issuer is ${oneLine(own.issuer)}`;
    }
    // A bundle may also hold an expired copy of a CA.
    const defects = chains.map((chain) => chain.map((each) => findOwnDefect(each, each === own, usages)).find(Boolean));
    if (defects.every(Boolean)) {
        return defects[0];
    }
    const uncovered = hosts.filter((host) => !coversHost(own, host));
    return uncovered.length === 0 ? undefined : `the certificate does not cover ${uncovered.join(" and ")}`;
}

/** Each way from the certificate to a trusted one, which need not be self-signed. */
function chainsOf(
    certificate: X509Certificate,
    intermediates: X509Certificate[],
    cas: X509Certificate[],
): X509Certificate[][] {
    if (cas.some((ca) => ca.raw.equals(certificate.raw))) {
        return [[certificate]];
    }
    const issuers = [...cas, ...intermediates].filter(
        (each) => certificate.checkIssued(each) && certificate.verify(each.publicKey),
    );
    return issuers.flatMap((issuer) => {
        const others = intermediates.filter((each) => each !== issuer);
        return chainsOf(issuer, others, cas).map((chain) => [certificate, ...chain]);
    });
}

/** A CA that lists usages limits its certificates to those. */
function findOwnDefect(certificate: X509Certificate, isLeaf: boolean, usages: Demands["usages"]): string | undefined {
    const { validFromDate, validToDate, subject } = certificate;
    const name = isLeaf ? "the certificate" : `the CA ${oneLine(subject)}`;
    if (+validToDate < Date.now()) {
        return `${name} expired at ${validToDate.toISOString()}`;
    }
    if (+validFromDate > Date.now() + CLOCK_SKEW_MS) {
        return `${name} is not valid before ${validFromDate.toISOString()}`;
    }
    // Despite its name, this field has the extended key usages. A certificate without any has them all.
    const allowed = certificate.keyUsage ?? [ANY_USAGE];
    const lacking = usages.filter((usage) => !allowed.includes(USAGES[usage]) && !allowed.includes(ANY_USAGE));
    return lacking.length === 0 ? undefined : `${name} lacks the usage ${lacking.join(" and ")}`;
}

const oneLine = (name = ""): string => name.replaceAll("\n", ", ");

export const commonNameOf = (pem: string): string | undefined =>
    /^CN=(.*)$/m.exec(parseCertificates(pem)[0]?.subject ?? "")?.[1];
