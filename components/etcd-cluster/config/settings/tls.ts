/** TLS for clients and between members. */
import { EtcdTls } from "../../args";
import { parseIssuer } from "../issuer-reference";
import { hostName, issuer } from "../normalize/scalars";
import { isBoolean, isCaList, isCertificateName, isListOf, isOneOf, isText } from "../validation/checks";
import { REFUSED, RESTARTS, type Settings } from "./setting";

/** The CA list of a cluster whose CA was never rotated. */
export const FIRST_CA = [1];

export const TLS = {
    tls: {
        kind: "text",
        plain: "decides which certificates are created",
        check: isOneOf(Object.values(EtcdTls)),
        allowed: "off, generated, secret or cert-manager",
        default: EtcdTls.Generated,
        description:
            "[Source of the certificates](docs/tls-and-secrets.md#tls-modes): `generated` (a private CA, renewed by `pulumi up`), `secret` (from `tlsSecret`), `cert-manager`, or `off` for plain HTTP",
        change: REFUSED,
        refusal:
            "members with different TLS modes or CAs cannot connect to each other, so a rolling change would lose the quorum. Set tls to its previous value (off, if the stack was created without TLS), or create a new stack and move the data",
    },
    tlsSecret: {
        kind: "text",
        check: isText(/^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$/, 253),
        allowed: "the name of a Secret",
        defaultText: "none",
        description: "With `tls: secret`: an existing Secret with `ca.crt`, `tls.crt` and `tls.key`",
        change: "is refused; members load new contents of the Secret without a restart",
        refusal:
            "members could have different CAs during the rollout. Put the new certificate in the current Secret instead; members load it without a restart",
    },
    tlsIssuer: {
        kind: "text",
        check: (value) => typeof value === "string" && parseIssuer(value) !== undefined,
        spelling: issuer,
        allowed: "the name of an Issuer, ClusterIssuer/NAME, or KIND.GROUP/NAME for an issuer in another API group",
        defaultText: "a private CA that cert-manager creates",
        description:
            "With `tls: cert-manager`: the [issuer](docs/tls-and-secrets.md#cert-manager), as the `NAME` of an Issuer, `ClusterIssuer/NAME` or `KIND.GROUP/NAME`",
        change: REFUSED,
        refusal:
            "cert-manager would replace the certificate at once, and members that trust the previous CA would reject it. Keep the issuer, or create a new stack and move the data",
    },
    tlsClientAuth: {
        kind: "boolean",
        check: isBoolean,
        allowed: "true or false",
        default: false,
        description: "Require client certificates signed by the CA (mTLS). The common name is the etcd user",
        change: RESTARTS,
    },
    tlsExtraNames: {
        kind: "texts",
        check: isListOf(isCertificateName, 100),
        spelling: hostName,
        allowed:
            "a list of up to 100 host names or IP addresses, without scheme or port; wildcards such as *.example.org are allowed",
        defaultText: "none",
        option: ({ tlsExtraNames = [] }) => tlsExtraNames.map((name) => name.toLowerCase()),
        description:
            "More [host names and IP addresses](docs/tls-and-secrets.md#certificate-names) for the members' certificate",
        example: { "tlsExtraNames[0]": "etcd.example.org" },
        change: "restarts no member; the new certificate is served within a minute or two",
    },
    tlsCaGenerations: {
        kind: "integers",
        plain: "decides which CAs are created",
        check: isCaList,
        allowed: "a list of 1 to 3 different integers from 1 to 999999",
        defaultText: `\`${JSON.stringify(FIRST_CA)}\``,
        option: ({ tlsCaGenerations = FIRST_CA }) => tlsCaGenerations,
        description:
            "With `tls: generated`: the CA generations. The first signs, and all are trusted. To [rotate the CA](docs/tls-and-secrets.md#rotate-the-ca), apply `[1,2]`, `[2,1]` and `[2]` in turn",
        change: `${RESTARTS}; a step that would break trust between members is refused`,
    },
} satisfies Partial<Settings>;
