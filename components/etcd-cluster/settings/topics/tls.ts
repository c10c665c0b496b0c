/** TLS for clients and between members. */
import { areDistinct, isHost, isInteger, isListOf, isOneOf, isText, type Check } from "../values/checks";
import { BOOLEAN, NO_RESTART, RESTARTS, type Settings } from "../values/setting";
import { period } from "../values/durations";
import { choice, hostName, rewritten } from "../values/scalar-spelling";
import { FIRST_CA } from "../options/tls-sources";
import { derive } from "../../util/unresolved";
import { EtcdTls } from "../types/tls";
import { parseIssuer } from "../formats/tls-issuer";
import { TLS_MIGRATION } from "../formats/tls-migration";

/** Distinct CA generations. The list is short because members and clients load every CA in it. */
const isCaList = isListOf(isInteger(1, 999_999), 3, (items) => items.length > 0 && areDistinct(items));

/** A host, or a wildcard for the hosts of a domain. */
const isCertificateName: Check = (value) => typeof value === "string" && isHost(value.replace(/^\*\./, "wildcard."));

/** The kind in `tlsIssuer`. */
const issuer = rewritten((given) =>
    given.replace(/^[^/]+(?=\/)/, (kind) => String(choice(["Issuer", "ClusterIssuer"])(kind) ?? kind)),
);

const MIGRATES = "needs `tlsMigration`";

export const TLS = {
    tls: {
        kind: "text",
        plain: "decides which certificates are created",
        check: isOneOf(Object.values(EtcdTls)),
        allowed: "off, generated, secret or cert-manager",
        default: EtcdTls.Generated,
        description:
            "Source of the certificates: `generated` (a private CA, renewed by `pulumi up`), `secret` (from `tlsSecret`), `cert-manager`, or `off` for plain HTTP",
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
            "With `tls: cert-manager`: the issuer, as the `NAME` of an Issuer, `ClusterIssuer/NAME` or `KIND.GROUP/NAME`",
        change: MIGRATES,
    },
    tlsClientAuth: {
        ...BOOLEAN,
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
        option: ({ tlsExtraNames = [] }) => derive(tlsExtraNames, (names) => names.map((name) => name.toLowerCase())),
        description: "More host names and IP addresses for the members' certificate",
        example: { "tlsExtraNames[0]": "etcd.example.org" },
        change: `${NO_RESTART}; the new certificate is served within a minute or two`,
    },
    tlsLifetime: {
        kind: "text",
        ...period("1h", "5y", "4y"),
        defaultText: "`4y`; a stack that is older than this setting keeps `825d`",
        description: "With `tls: generated`: how long the members' and the clients' certificates are valid",
        change: `${NO_RESTART}, unless the CA must be reissued because it would expire first`,
    },
    tlsCaGenerations: {
        kind: "integers",
        plain: "decides which CAs are created",
        check: isCaList,
        allowed: "a list of 1 to 3 different integers from 1 to 999999",
        defaultText: `\`${JSON.stringify(FIRST_CA)}\``,
        fallback: FIRST_CA,
        description:
            "With `tls: generated`: the CA generations. The first signs, and all are trusted. To rotate the CA, apply `[1,2]`, `[2,1]` and `[2]` in turn. With cert-manager: one number, which only a TLS migration changes",
        change: `${RESTARTS}; a step that would break trust between members is refused`,
    },
    tlsMigration: {
        ...TLS_MIGRATION,
        plain: "decides which certificates are created",
        description: "The `stage` and the previous settings while you turn TLS on or change its source",
        example: { "tlsMigration.stage": "prepare", "tlsMigration.from": "off" },
        change: `${RESTARTS}; skipping a stage is refused`,
    },
} satisfies Partial<Settings>;
