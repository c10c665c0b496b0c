import { X509Certificate } from "crypto";

import { attempt } from "./attempt";

/** The certificates in a PEM text, in their order. A damaged one is undefined. */
export const parseCertificates = (pem: string): (X509Certificate | undefined)[] =>
    (pem.match(/-----BEGIN CERTIFICATE-----[^]*?-----END CERTIFICATE-----/g) ?? []).map((block) =>
        attempt(() => new X509Certificate(block)),
    );

/** Whether Go, and so etcd, accepts the certificate for this DNS name. It ignores the common name. */
export const coversHost = (certificate: X509Certificate, host: string): boolean =>
    certificate.checkHost(host, { subject: "never", partialWildcards: false }) !== undefined;
