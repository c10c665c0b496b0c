import type { Options } from "../options";
import { certificateSources, includesGenerated } from "../options/tls-sources";
import { millisecondsIn } from "../values/durations";
import { conflict, presenceConflict, warning, type FeatureCheck, type Findings } from "./findings";

export const TLS_CHECKS: FeatureCheck[] = [
    presenceConflict(["tlsSecret", "tls"], ({ tls }, { tlsSecret }) =>
        tlsSecret === undefined
            ? tls === "secret" && "With tls secret, set it to the name of the Secret that holds the certificate."
            : tls !== "secret" && "It requires tls secret. Set that, or unset tlsSecret.",
    ),
    presenceConflict(
        ["tlsIssuer", "tls"],
        ({ tls }, { tlsIssuer }) =>
            tlsIssuer !== undefined &&
            tls !== "cert-manager" &&
            "It requires tls cert-manager. Set that, or unset tlsIssuer.",
    ),
    presenceConflict(
        ["tlsLifetime", "tls", "tlsMigration"],
        (options, { tlsLifetime }) =>
            tlsLifetime !== undefined &&
            !issuesCertificates(options) &&
            "It requires tls generated or cert-manager. Change tls, or unset tlsLifetime.",
    ),
    presenceConflict(
        ["tlsKeyAlgorithm", "tls", "tlsMigration"],
        ({ tls, tlsMigration }, { tlsKeyAlgorithm }) =>
            tlsKeyAlgorithm !== undefined &&
            ![tls, tlsMigration?.from].includes("cert-manager") &&
            "It requires tls cert-manager. Set both in one update, or unset tlsKeyAlgorithm.",
    ),
    conflict(["tlsKeyAlgorithm", "etcdFlags"], cipherSuiteConflict),
    conflict(
        ["tlsClientAuth", "tls"],
        ({ tls, tlsClientAuth }) =>
            tlsClientAuth && tls === "off" && "It requires TLS. Enable tls, or unset tlsClientAuth.",
    ),
    conflict(
        ["tlsCaGenerations", "tls"],
        ({ tls }, { tlsCaGenerations }) =>
            tlsCaGenerations !== undefined &&
            tls !== "generated" &&
            (tls !== "cert-manager" || tlsCaGenerations.length > 1) &&
            "It requires tls generated, or cert-manager and a single number. Change tls, or unset tlsCaGenerations.",
    ),
    conflict(
        ["tlsExtraNames", "tls", "tlsMigration"],
        (options) =>
            options.tlsExtraNames.length > 0 &&
            !issuesCertificates(options) &&
            `With tls ${options.tls}, the program issues no certificate. Use generated or cert-manager, or unset tlsExtraNames.`,
    ),
    conflict(["tlsMigration", "tls", "tlsSecret", "tlsIssuer", "tlsCaGenerations"], tlsMigrationConflicts),
    warning(["tlsExtraNames", "clientServiceType", "memberServices", "externalHost"], certificateWarnings),
    warning(["tlsClientAuth"], tlsMigrationWarnings),
    warning(["tlsLifetime"], carriedLifetimeWarning),
    warning(["tlsLifetime", "tlsIssuer"], longLifetimeWarning),
];

const issuesCertificates = ({ tls, tlsMigration }: Options): boolean =>
    [tls, tlsMigration?.from].some((source) => source === "generated" || source === "cert-manager");

/** A new key reaches all members at once, so no rollout would stop at the first member that cannot use it. */
function cipherSuiteConflict({ tlsKeyAlgorithm, etcdFlags }: Options<"tlsKeyAlgorithm" | "etcdFlags">): Findings {
    const algorithm = tlsKeyAlgorithm?.split("-")[0];
    return (
        algorithm !== undefined &&
        etcdFlags["cipher-suites"]?.includes(`_ECDHE_${algorithm}_`) === false &&
        `etcdFlags.cipher-suites has no ECDHE suite for this key, so TLS 1.2 connections would fail. First add TLS_ECDHE_${algorithm}_WITH_AES_256_GCM_SHA384 to it, and run pulumi up without this change.`
    );
}

function carriedLifetimeWarning({ tls, tlsMigration, tlsLifetime }: Options<"tlsLifetime">): string | false {
    const modes = [tls, tlsMigration?.from];
    return (
        tlsLifetime !== undefined &&
        tlsMigration?.stage === "switch" &&
        modes.includes("generated") &&
        modes.includes("cert-manager") &&
        `tlsLifetime would also apply to tls ${tls} after the migration. If you remove tlsMigration by hand, and the lifetime is only for tls ${tlsMigration.from}, unset tlsLifetime in the same update.`
    );
}

/** cert-manager renews the default CA two years before it expires. Renewing after two thirds of 825 days leaves half a year of those. */
function longLifetimeWarning(options: Options<"tlsLifetime" | "tlsIssuer">): string | false {
    const { tls, tlsIssuer, tlsLifetime } = options;
    return (
        tls === "cert-manager" &&
        tlsIssuer === undefined &&
        !includesGenerated(options) &&
        tlsLifetime !== undefined &&
        millisecondsIn(tlsLifetime) > millisecondsIn("825d") &&
        "tlsLifetime is too long for cert-manager's default CA: a renewed CA reaches the members only with their next certificate, so their copy may expire first. Set it to 825d or less."
    );
}

function tlsMigrationConflicts(options: Options<"tlsSecret" | "tlsIssuer">): Findings {
    const { tls, tlsMigration, tlsCaGenerations } = options;
    if (tlsMigration === undefined) {
        return undefined;
    }
    if (tls === "off") {
        return "It requires tls to name the new source of certificates. Set that, or unset tlsMigration.";
    }
    const [one, other] = certificateSources(options);
    if (other === undefined) {
        return undefined;
    }
    if (one!.tls === other.tls && one!.tlsSecret === other.tlsSecret && one!.tlsIssuer === other.tlsIssuer) {
        return "It names the same source of certificates as tls. Change tls, or unset tlsMigration.";
    }
    const generation = tlsMigration.generation ?? 1;
    const isShared = one!.tls !== "secret" && other.tls !== "secret" && tlsCaGenerations.includes(generation);
    const fix = `The old and the new certificate need different Secrets. Set it to [${generation + 1}].`;
    return isShared && { key: "tlsCaGenerations", value: tlsCaGenerations, fix };
}

/** Only `externalHost`, `memberServices.host` and `tlsExtraNames` add an external name or address to the certificate. */
function certificateWarnings({
    tls,
    tlsExtraNames,
    clientServiceType,
    memberServices,
    externalHost,
}: Options<"tlsExtraNames" | "clientServiceType" | "memberServices" | "externalHost">): string[] {
    if ((tls !== "generated" && tls !== "cert-manager") || tlsExtraNames.length > 0) {
        return [];
    }
    const { type, host } = memberServices ?? {};
    const missingHosts: [applies: boolean, what: string, setting: string][] = [
        [
            clientServiceType !== "ClusterIP" && externalHost === undefined,
            `clientServiceType is ${clientServiceType}`,
            "externalHost",
        ],
        [
            host === undefined && (type === "LoadBalancer" || (type === "NodePort" && externalHost === undefined)),
            `memberServices.type is ${type}`,
            "memberServices.host",
        ],
    ];
    return missingHosts
        .filter(([applies]) => applies)
        .map(
            ([, what, setting]) =>
                `${what} without ${setting}: the certificate covers only names inside the Kubernetes cluster, so external clients cannot verify it. Set ${setting} to the name or address that they connect to.`,
        );
}

function tlsMigrationWarnings({ tlsMigration, tlsClientAuth }: Options<"tlsClientAuth">): string[] {
    if (tlsMigration === undefined) {
        return [];
    }
    const state =
        tlsMigration.from === "off"
            ? `the client port accepts plain HTTP beside HTTPS. HTTP is not encrypted, and bypasses client certificates${tlsClientAuth ? " despite tlsClientAuth" : ""}`
            : "the members trust the old and the new CA";
    const next =
        tlsMigration.stage === "prepare"
            ? `After this stage has been applied, ${tlsMigration.from === "off" ? "" : "make every client trust both, "}set tlsMigration.stage to switch`
            : "After this stage has been applied and no client needs the old settings, remove tlsMigration";
    return [`tlsMigration is set: at the stage ${tlsMigration.stage}, ${state}. ${next}, and run pulumi up.`];
}
