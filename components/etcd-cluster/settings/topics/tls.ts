/** TLS for clients and between members. */
import { derive } from "../../util/unresolved";
import { parseIssuer } from "../formats/tls-issuer";
import { TLS_MIGRATION } from "../formats/tls-migration";
import { EtcdTls, EtcdTlsKeyAlgorithm } from "../types/tls";
import { areDistinct, isHost, isInteger, isListOf, isText, type Check } from "../values/checks";
import { period } from "../values/durations";
import { choice, folded, hostName, rewritten } from "../values/scalar-spelling";
import { BOOLEAN, choiceOf, NO_RESTART, RESTARTS, type Settings } from "../values/setting";

/** The CA list of a cluster whose CA was never rotated. */
export const FIRST_CA = [1];

/** Distinct CA generations. The list is short because members and clients load every CA in it. */
const isCaList = isListOf(isInteger(1, 999_999), 3, (items) => items.length > 0 && areDistinct(items));

/** A host, or a wildcard for the hosts of a domain. */
const isCertificateName: Check = (value) => typeof value === "string" && isHost(value.replace(/^\*\./, "wildcard."));

/** Corrects the spelling of the kind in `tlsIssuer`. */
const issuer = rewritten((given) =>
    given.replace(/^[^/]+(?=\/)/, (kind) => String(choice(["Issuer", "ClusterIssuer"])(kind) ?? kind)),
);

/** Reads the name of a curve, such as P-256, and an algorithm without a size, which gets cert-manager's default. */
const keyAlgorithm = rewritten((given) => {
    const name = folded(given);
    const curve = /^(?:ec|ecdsa)?p?(256|384)$/.exec(name)?.[1];
    if (curve !== undefined || name === "ecdsa") {
        return `ECDSA-${curve ?? 256}`;
    }
    return name === "rsa" ? EtcdTlsKeyAlgorithm.Rsa2048 : undefined;
});

const MIGRATES = "needs `tlsMigration`";

export const TLS = {
    tls: {
        ...choiceOf(EtcdTls),
        type: "EtcdTls",
        plain: "decides which certificates are created",
        default: EtcdTls.Generated,
        description:
            "Source of the certificates: `generated` (a private CA, renewed by `pulumi up`), `secret` (from `tlsSecret`), `cert-manager`, or `off` for plain HTTP",
        examples: ["cert-manager", "off"],
        change: MIGRATES,
    },
    tlsSecret: {
        kind: "text",
        check: isText(/^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$/, 253),
        allowed: "the name of a Secret",
        description: "With `tls: secret`: an existing Secret with `ca.crt`, `tls.crt` and `tls.key`",
        details: "Members load new contents without a restart",
        examples: ["etcd-tls", "from-vault"],
        needs: { tls: "secret" },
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
        details:
            "It must write its CA to `ca.crt` in the Secret, which CA and Vault issuers do and ACME issuers do not. The default CA is in the Secret `<name>-ca`",
        examples: ["ClusterIssuer/company", "team"],
        needs: { tls: "cert-manager" },
        change: MIGRATES,
    },
    tlsClientAuth: {
        ...BOOLEAN,
        default: false,
        description: "Require client certificates signed by the CA (mTLS). The common name is the etcd user",
        details: "A client that also logs in acts as the user of its login",
        change: RESTARTS,
    },
    tlsExtraNames: {
        kind: "texts",
        check: isListOf(isCertificateName, 100),
        spelling: hostName,
        allowed:
            "a list of up to 100 host names or IP addresses, without scheme or port; wildcards such as *.example.org are allowed",
        option: ({ tlsExtraNames = [] }) => derive(tlsExtraNames, (names) => names.map((name) => name.toLowerCase())),
        description: "More host names and IP addresses for the members' certificate",
        details: "It requires `tls: generated` or `cert-manager`. A name may start with `*.`",
        examples: [["etcd.example.org"], ["192.0.2.7"]],
        change: `${NO_RESTART}; the new certificate is served within a minute or two`,
    },
    tlsLifetime: {
        kind: "text",
        ...period("1h", "5y", "4y"),
        defaultText: "`365d` with cert-manager, otherwise `4y` in a new stack",
        description:
            "With `tls: generated` or `tls: cert-manager`: how long the members' and the clients' certificates are valid",
        details:
            "From `1h` to `5y`. The first `pulumi up` after a year renews generated ones, or after half their life if that is shorter. cert-manager renews its own after two thirds. Apple's TLS libraries accept at most `825d`",
        examples: ["825d", "5y"],
        change: `${NO_RESTART}, unless the generated CA must be reissued because it would expire first`,
    },
    tlsKeyAlgorithm: {
        ...choiceOf(EtcdTlsKeyAlgorithm),
        type: "EtcdTlsKeyAlgorithm",
        spelling: keyAlgorithm,
        defaultText: "`ECDSA-256`",
        description:
            "With `tls: cert-manager`: the members' and the clients' keys: `ECDSA-256`, `ECDSA-384`, `RSA-2048`, `RSA-3072` or `RSA-4096`",
        details: "The CA keeps its key",
        examples: ["RSA-2048", "ECDSA-384"],
        needs: { tls: "cert-manager" },
        change: `${NO_RESTART}; cert-manager reissues the certificates with new keys`,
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
        details:
            "Each generation is a separate CA, and `caCert` includes all of them. Give clients the new `caCert` after the first step. A removed CA is deleted when no member uses it",
        examples: [
            [1, 2],
            [2, 1],
        ],
        change: `${RESTARTS}; a step that would break trust between members is refused`,
    },
    tlsMigration: {
        ...TLS_MIGRATION,
        type: "EtcdTlsMigration",
        plain: "decides which certificates are created",
        description: "The `stage` and the previous settings while you turn TLS on or change its source",
        details:
            "Apply the stages `prepare` and `switch`, move the clients, and then unset it. See docs/tls-and-secrets.md, 'Change TLS on a running cluster'",
        examples: [
            { stage: "prepare", from: "off" },
            { stage: "switch", from: "off" },
        ],
        change: `${RESTARTS}; skipping a stage is refused`,
    },
} satisfies Partial<Settings>;
