/** The source of the TLS certificates. */
export const EtcdTls = {
    /** Plain HTTP. */
    Off: "off",
    /** A private CA. `pulumi up` renews the certificates. */
    Generated: "generated",
    /** The Secret that `tlsSecret` names. */
    Secret: "secret",
    /** cert-manager, which must be installed. */
    CertManager: "cert-manager",
} as const;
export type EtcdTls = (typeof EtcdTls)[keyof typeof EtcdTls];

/** The algorithm and size of a private key. */
export const EtcdTlsKeyAlgorithm = {
    /** ECDSA on the curve P-256. */
    Ecdsa256: "ECDSA-256",
    /** ECDSA on the curve P-384. */
    Ecdsa384: "ECDSA-384",
    /** RSA with 2048 bits. */
    Rsa2048: "RSA-2048",
    /** RSA with 3072 bits. */
    Rsa3072: "RSA-3072",
    /** RSA with 4096 bits. */
    Rsa4096: "RSA-4096",
} as const;
export type EtcdTlsKeyAlgorithm = (typeof EtcdTlsKeyAlgorithm)[keyof typeof EtcdTlsKeyAlgorithm];

/** A stage of a TLS migration. */
export const EtcdTlsStage = {
    /** The members accept the old and the new, and still use the old. */
    Prepare: "prepare",
    /** The members use the new, and still accept the old. */
    Switch: "switch",
} as const;
export type EtcdTlsStage = (typeof EtcdTlsStage)[keyof typeof EtcdTlsStage];

/** The stage of a TLS migration, and the settings that it starts from. */
export interface EtcdTlsMigration {
    /** The stage to apply: `prepare` first. */
    stage: EtcdTlsStage;
    /** The previous value of `tls`. */
    from: EtcdTls;
    /** The previous value of `tlsSecret`. */
    secret?: string;
    /** The previous value of `tlsIssuer`. */
    issuer?: string;
    /** The number that `tlsCaGenerations` had. Defaults to 1. */
    generation?: number;
}
