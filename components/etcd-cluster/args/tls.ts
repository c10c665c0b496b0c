// TLS for clients and peers.
import type * as pulumi from "@pulumi/pulumi";

/** Where certificates come from, if members and clients speak TLS. */
export const EtcdTls = {
    /** Plain HTTP. */
    Off: "off",
    /** From a CA of the cluster's own; `pulumi up` renews them. */
    Generated: "generated",
    /** From the Secret that `tlsSecret` names. */
    Secret: "secret",
    /** From the cert-manager of the Kubernetes cluster. */
    CertManager: "cert-manager",
} as const;
export type EtcdTls = (typeof EtcdTls)[keyof typeof EtcdTls];

export interface TlsArgs {
    /**
     * TLS for clients and between members: `generated` makes a CA and certificates and renews them before they end, `secret`
     * takes those of `tlsSecret`, `cert-manager` asks the cert-manager of the Kubernetes cluster for them, `off` is plain HTTP.
     * Changing it is refused.
     * @default "generated"
     */
    tls?: EtcdTls;
    /**
     * With `tls: secret`: an existing Secret with `ca.crt`, `tls.crt` and `tls.key`. New content is taken up without a restart.
     * Changing it is refused.
     */
    tlsSecret?: pulumi.Input<string>;
    /**
     * With `tls: cert-manager`: who issues the members' certificate. `NAME` is an Issuer in the namespace, `ClusterIssuer/NAME` one for
     * all namespaces, `KIND.GROUP/NAME` an issuer of another API group. It must put its CA into `ca.crt` of the Secret (CA and Vault
     * do, ACME does not).
     * Changing it is refused.
     * @default none: a CA of the cluster's own, which cert-manager makes and keeps in the Secret `<name>-ca`
     */
    tlsIssuer?: pulumi.Input<string>;
    /**
     * Whether clients must show a certificate of the CA as well. Its common name is then the etcd user, unless one logs in.
     * Changing it restarts one member at a time.
     * @default false
     */
    tlsClientAuth?: boolean;
    /**
     * With `tls: generated`: the numbers of its CAs, 1 to 3 different integers from 1 to 999999. Each is a CA with a key of its own. The
     * first signs the members' certificate, all are trusted: `caCert` has them all. To exchange the CA go from `[1]` to `[1, 2]`, give
     * clients the new `caCert`, and go on to `[2, 1]` and `[2]`, each with a `pulumi up`. A step that members could not follow one by one
     * is refused: one that signs by a CA that they do not trust, or stops to trust the one that signs now.
     * Changing it restarts one member at a time; a CA that is taken out is deleted when all members are without it.
     * @default [1]
     */
    tlsCaGenerations?: number[];
}
