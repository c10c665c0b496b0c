// TLS for clients and peers.
import type * as pulumi from "@pulumi/pulumi";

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

export interface TlsArgs {
    /**
     * TLS for clients and peers. `generated` creates a CA and certificates, which `pulumi up` renews before they expire. `secret`
     * uses `tlsSecret`, `cert-manager` requests them from cert-manager, and `off` is plain HTTP.
     * Changing it needs `tlsMigration`.
     * It cannot be an Output, because it decides which certificates are created.
     * @default "generated"
     */
    tls?: EtcdTls;
    /**
     * With `tls: secret`: an existing Secret with `ca.crt`, `tls.crt` and `tls.key`. Members load new contents without a restart.
     * Changing it needs `tlsMigration`.
     */
    tlsSecret?: pulumi.Input<string>;
    /**
     * With `tls: cert-manager`: the issuer of the member certificate. `NAME` is an Issuer in the namespace, `ClusterIssuer/NAME`
     * a ClusterIssuer, and `KIND.GROUP/NAME` an issuer in another API group. It must write its CA to `ca.crt` in the Secret,
     * which CA and Vault issuers do and ACME issuers do not.
     * Changing it needs `tlsMigration`.
     * @default a private CA, which cert-manager creates and stores in the Secret `<name>-ca`
     */
    tlsIssuer?: pulumi.Input<string>;
    /**
     * Require client certificates signed by the CA (mTLS). The common name is the etcd user, unless the client also logs in.
     * Changing it restarts one member at a time.
     * @default false
     */
    tlsClientAuth?: pulumi.Input<boolean>;
    /**
     * With `tls: generated` or `cert-manager`: more host names and IP addresses for the members' certificate, such as those of
     * an ingress or of an earlier installation. A name may start with `*.`.
     * Changing it restarts no members. They serve the new certificate within a minute or two.
     * @default none
     */
    tlsExtraNames?: pulumi.Input<pulumi.Input<string>[]>;
    /**
     * With `tls: generated`: how long the members' and the clients' certificates are valid, from `1h` to `5y`. The first `pulumi up`
     * after a year renews them, or after half their life if that is shorter. Apple's TLS libraries accept at most `825d`.
     * Changing it restarts no members, unless the CA must be reissued because it would expire first.
     * @default "4y"; a stack that is older than this setting keeps "825d"
     */
    tlsLifetime?: pulumi.Input<string>;
    /**
     * With `tls: generated`: the CA generations, 1 to 3 distinct integers from 1 to 999999. Each is a separate CA. The first
     * signs the member certificate; all are trusted and included in `caCert`. To rotate the CA, apply `[1, 2]`, give clients the
     * new `caCert`, then apply `[2, 1]` and `[2]`, each with its own `pulumi up`. A step is refused if it signs with a CA that
     * the members do not trust yet, or drops the CA that currently signs. With `tls: cert-manager`, it is a single number that
     * names the certificate's Secret, and only a migration changes it.
     * Changing it restarts one member at a time. A removed CA is deleted when no member uses it.
     * It cannot be an Output, because it decides which CAs are created.
     * @default [1]
     */
    tlsCaGenerations?: number[];
    /**
     * Turns TLS on or changes the source of the certificates while the cluster runs. Apply the stages `prepare` and `switch`, move
     * the clients, and then unset it. See docs/tls-and-secrets.md, 'Change TLS on a running cluster'.
     * Changing it restarts one member at a time. Skipping a stage is refused.
     * It cannot be an Output, because it decides which certificates are created.
     * @default none
     */
    tlsMigration?: EtcdTlsMigration;
}
