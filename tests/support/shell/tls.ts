// Test certificates, issued for the names that the program uses.
import type { EtcdOptions } from "../../../components/etcd-cluster/settings/options";
import { certificateNames } from "../../../components/etcd-cluster/resources/tls/subject-alternative-names";
import { reveal } from "../../../tools/dev-cluster/providers/shared/values";
import { makeLocallySigned, makeRequest, makeSelfSigned } from "../../../tools/dev-cluster/providers/tls/certificates";
import { makeKey } from "../../../tools/dev-cluster/providers/tls/keys";

const TERM = { validityPeriodHours: 24, earlyRenewalHours: 0 };

const newKey = () => {
    const { outputs } = makeKey({ algorithm: "ECDSA", ecdsaCurve: "P256" });
    return reveal(outputs["privateKeyPem"]!) as string;
};

/** The files of a Secret with certificates. */
export type CertificateFiles = Record<"ca.crt" | "tls.crt" | "tls.key", string>;

interface Names {
    commonName: string;
    dnsNames: string[];
    ipAddresses: string[];
    /** The validity period. Defaults to one day. */
    hours?: number;
    /** The extended key usages. Defaults to those of a member. */
    usages?: string[];
}

export class TestCa {
    constructor(
        readonly pem: string,
        private readonly key: string,
    ) {}

    static async make(commonName = "a CA"): Promise<TestCa> {
        const privateKeyPem = newKey();
        const allowedUses = ["cert_signing"];
        const ca = await makeSelfSigned({
            privateKeyPem,
            subject: { commonName },
            isCaCertificate: true,
            allowedUses,
            ...TERM,
        });
        return new TestCa(ca.outputs["certPem"] as string, privateKeyPem);
    }

    /** A CA that this one has signed. */
    async intermediate(): Promise<TestCa> {
        const privateKeyPem = newKey();
        const request = await makeRequest({ privateKeyPem, subject: { commonName: "an intermediate CA" } });
        const ca = await makeLocallySigned({
            certRequestPem: request.outputs["certRequestPem"]!,
            caCertPem: this.pem,
            caPrivateKeyPem: this.key,
            isCaCertificate: true,
            allowedUses: ["cert_signing"],
            ...TERM,
        });
        return new TestCa(ca.outputs["certPem"] as string, privateKeyPem);
    }

    /** Issues a member certificate, with any fields overridden by `other`. */
    issue(options: EtcdOptions, other: Partial<Names> = {}): Promise<CertificateFiles> {
        return this.sign({
            ...other,
            commonName: other.commonName ?? options.name,
            dnsNames: other.dnsNames ?? (certificateNames(options).dns as string[]),
            // All pods of these tests dial from 127.0.0.1.
            ipAddresses: ["127.0.0.1"],
        });
    }

    /** Issues a certificate for a new key. */
    async sign({
        commonName,
        dnsNames,
        ipAddresses,
        hours = TERM.validityPeriodHours,
        usages = ["server_auth", "client_auth"],
    }: Names): Promise<CertificateFiles> {
        const privateKeyPem = newKey();
        const request = await makeRequest({ privateKeyPem, subject: { commonName }, dnsNames, ipAddresses });
        const leaf = await makeLocallySigned({
            certRequestPem: request.outputs["certRequestPem"]!,
            caCertPem: this.pem,
            caPrivateKeyPem: this.key,
            allowedUses: ["digital_signature", ...usages],
            ...TERM,
            validityPeriodHours: hours,
        });
        return { "ca.crt": this.pem, "tls.crt": leaf.outputs["certPem"] as string, "tls.key": privateKeyPem };
    }
}
