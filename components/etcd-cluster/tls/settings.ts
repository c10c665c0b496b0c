/** TLS for clients and between members. */
import { EtcdTls } from "../args";
import { parseIssuer } from "./issuer-reference";
import { hostName, issuer } from "../config/spelling/scalars";
import { isBoolean, isCaList, isCertificateName, isListOf, isOneOf, isText } from "../config/checks";
import { checkedByField, RESTARTS, type Settings } from "../config/setting";
import { TLS_MIGRATION_SHAPE, tlsMigrationProblems, tlsMigrationSpelling } from "./migration-fields";

/** The CA list of a cluster whose CA was never rotated. */
export const FIRST_CA = [1];

const MIGRATES = "needs `tlsMigration`";

export const TLS = {
    tls: {
        kind: "text",
        plain: "decides which certificates are created",
        check: isOneOf(Object.values(EtcdTls)),
        allowed: "off, generated, secret or cert-manager",
        default: EtcdTls.Generated,
        description:
            "[Source of the certificates](docs/tls-and-secrets.md#tls-modes): `generated` (a private CA, renewed by `pulumi up`), `secret` (from `tlsSecret`), `cert-manager`, or `off` for plain HTTP",
        change: MIGRATES,
    },
    tlsSecret: {
        kind: "text",
        check: isText(/^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$/, 253),
        allowed: "the name of a Secret",
        defaultText: "none",
        description: "With `tls: secret`: an existing Secret with `ca.crt`, `tls.crt` and `tls.key`",
        change: MIGRATES,
    },
    tlsIssuer: {
        kind: "text",
        check: (value) => typeof value === "string" && parseIssuer(value) !== undefined,
        spelling: issuer,
        allowed: "the name of an Issuer, ClusterIssuer/NAME, or KIND.GROUP/NAME for an issuer in another API group",
        defaultText: "a private CA that cert-manager creates",
        description:
            "With `tls: cert-manager`: the [issuer](docs/tls-and-secrets.md#cert-manager), as the `NAME` of an Issuer, `ClusterIssuer/NAME` or `KIND.GROUP/NAME`",
        change: MIGRATES,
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
            "With `tls: generated`: the CA generations. The first signs, and all are trusted. To [rotate the CA](docs/tls-and-secrets.md#rotate-the-ca), apply `[1,2]`, `[2,1]` and `[2]` in turn. With cert-manager: one number, which only a TLS migration changes",
        change: `${RESTARTS}; a step that would break trust between members is refused`,
    },
    tlsMigration: {
        kind: "object",
        plain: "decides which certificates are created",
        ...checkedByField(tlsMigrationProblems),
        spelling: tlsMigrationSpelling,
        allowed: TLS_MIGRATION_SHAPE,
        defaultText: "none",
        description:
            "The `stage` and the previous settings while you [turn TLS on or change its source](docs/tls-and-secrets.md#change-tls-on-a-running-cluster)",
        example: { "tlsMigration.stage": "prepare", "tlsMigration.from": "off" },
        change: `${RESTARTS}; skipping a stage is refused`,
    },
} satisfies Partial<Settings>;
