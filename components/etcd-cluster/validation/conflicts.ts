/** Arguments that are valid alone but conflict with each other. */
import { isUnresolved } from "../util/unresolved";
import { memberHost, namesOf } from "../names";
import type { EtcdOptions } from "../config/options";
import { SETTINGS } from "../features";
import { PASSWORD_KEY } from "../credentials/settings";
import { MAX_REPLICAS } from "../members/settings";
import { requestedBackup } from "../recovery/settings";
import type { Key, PlainArgs } from "../config/setting";
import { storageMigrationConflicts, tlsMigrationConflicts } from "../tls/checks";
import { podRefusals } from "../pods/override-refusals";
import { HIDDEN, type Problem } from "../config/problem";
import { parseQuantity } from "../config/quantity";
import { flagProblems, reservedLabels, requestsAboveLimits, missingLoadBalancer } from "../pods/checks";
import {
    isSafeVersion,
    supportsV2,
    isSupportedVersion,
    SUPPORTED_VERSIONS,
    versionOfImage,
} from "../images/supported-versions";

/** The limit for a DNS name, and therefore for a member's host name. */
const MAX_HOST_LENGTH = 253;

export type Finding = Problem | undefined | false;

/** `args` shows whether the user set an argument, and how it was written. */
type ConflictCheck = (options: EtcdOptions, args: PlainArgs) => Finding | Finding[];

/**
 * A check runs only if each of its keys is valid and resolved. `whenSet` checks run on unresolved Outputs too, because they only
 * need to know that a key is set. They must look for it in `args`.
 */
const CONFLICTS: [keys: Key[], find: ConflictCheck, whenSet?: "whenSet"][] = [
    [["replicas", "recoverFrom"], recoverFromOutOfRange],
    [
        ["recoverFrom", "recoverSnapshot"],
        ({ recoverFrom, recoverSnapshot }) =>
            recoverSnapshot !== undefined &&
            recoverFrom === undefined && {
                key: "recoverSnapshot",
                value: recoverSnapshot,
                fix: "It requires recoverFrom. Set recoverFrom to the ordinal to restore on, or unset recoverSnapshot.",
            },
    ],
    [
        ["recoverSnapshot", "backup"],
        ({ recoverSnapshot, backup }) =>
            requestedBackup(recoverSnapshot) !== undefined &&
            backup === undefined && {
                key: "recoverSnapshot",
                value: recoverSnapshot,
                fix: "Restoring a backup requires the backup setting. Set backup, or name a snapshot file on the volume.",
            },
    ],
    [
        ["name", "backup"],
        ({ name, backup }) =>
            backup?.serviceAccountName === namesOf(name).backup && {
                key: "backup.serviceAccountName",
                value: backup.serviceAccountName,
                fix: "The program creates that ServiceAccount. Unset this and use backup.serviceAccountAnnotations, or choose another name.",
            },
    ],
    [
        ["recoverSnapshot", "confirmRollback"],
        ({ recoverSnapshot, confirmRollback }) =>
            confirmRollback !== undefined &&
            requestedBackup(recoverSnapshot) === undefined && {
                key: "confirmRollback",
                value: confirmRollback,
                fix: "It requires a recoverSnapshot that names a backup. Set that, or run pulumi config rm confirmRollback.",
            },
    ],
    [["adopt", "joinExisting", "tls", "egress"], migrationConflicts],
    [
        ["adopt", "version"],
        ({ adopt, version }) =>
            adopt &&
            !/^3\.[45]\./.test(version) && {
                key: "version",
                value: version,
                fix: "adopt upgrades the existing members by at most one minor version. Use 3.4, or 3.5 if the members already run 3.4.",
            },
    ],
    [
        ["enableV2", "version"],
        ({ enableV2, version }) =>
            enableV2 &&
            !supportsV2(version) && {
                key: "enableV2",
                value: enableV2,
                fix: "etcd 3.6 and later have no v2 API. Use version 3.4 or 3.5, or unset enableV2.",
            },
    ],
    [
        ["allowDowngrade", "backup"],
        ({ allowDowngrade, backup }) =>
            allowDowngrade &&
            backup?.beforeChange === "require" && {
                key: "backup.beforeChange",
                value: backup.beforeChange,
                fix: "With allowDowngrade, the older etcd cannot verify a backup of the newer one. Run a backup first, then set this to try or off. See docs/backups.md, 'Run a backup now'.",
            },
    ],
    [
        [
            "confirmStorageMigration",
            "storageClass",
            "storageSize",
            "storageSelector",
            "replicas",
            "adopt",
            "joinExisting",
        ],
        storageMigrationConflicts,
    ],
    [["tlsMigration", "tls", "tlsSecret", "tlsIssuer", "tlsCaGenerations"], tlsMigrationConflicts],
    [["pvcLabels"], ({ pvcLabels }) => reservedLabels("pvcLabels", pvcLabels)],
    [["storageSize", "quotaBackendBytes"], quotaAboveVolume],
    [
        ["nodePort", "clientServiceType"],
        ({ nodePort, clientServiceType }) =>
            nodePort !== undefined &&
            clientServiceType === "ClusterIP" && {
                key: "nodePort",
                value: nodePort,
                fix: "It requires clientServiceType NodePort or LoadBalancer. Change the type, or unset nodePort.",
            },
    ],
    [
        ["clientNamespaces", "clientCidrs", "clientServiceType", "memberServices"],
        // External clients connect from node or load balancer addresses, which belong to no namespace.
        ({ clientNamespaces, clientCidrs, clientServiceType, memberServices }) => {
            const outside = [clientServiceType, memberServices?.type].find((type) => type && type !== "ClusterIP");
            return (
                clientNamespaces.length > 0 &&
                clientCidrs.length === 0 &&
                outside !== undefined && {
                    key: "clientNamespaces",
                    value: clientNamespaces,
                    fix: `It would block the external clients of a ${outside} Service. Use ClusterIP, or unset clientNamespaces, or add their addresses to clientCidrs.`,
                }
            );
        },
    ],
    [
        ["egress", "apiServerCidrs"],
        ({ egress, apiServerCidrs }) =>
            apiServerCidrs.length > 0 &&
            egress !== "restricted" && {
                key: "apiServerCidrs",
                value: apiServerCidrs,
                fix: "It requires egress restricted. Set that, or unset apiServerCidrs.",
            },
    ],
    [
        ["monitoring", "monitoringNamespace"],
        ({ monitoring }, { monitoringNamespace }) =>
            monitoring !== undefined &&
            monitoringNamespace === undefined && {
                key: "monitoringNamespace",
                value: undefined,
                fix: "With monitoring, set it to the namespace of Prometheus, or the NetworkPolicy blocks the metrics port.",
            },
        "whenSet",
    ],
    [["name", "namespace", "clusterDomain"], hostTooLong],
    [["name", "backup", "defragmentation"], cronJobTooLong],
    [
        ["tls", "tlsSecret"],
        ({ tls }, { tlsSecret }) =>
            (tls === "secret") !== (tlsSecret !== undefined) && {
                key: "tlsSecret",
                value: tlsSecret,
                fix:
                    tlsSecret === undefined
                        ? "With tls secret, set it to the name of the Secret that holds the certificate."
                        : "It requires tls secret. Set that, or unset tlsSecret.",
            },
        "whenSet",
    ],
    [
        ["tls", "tlsIssuer"],
        ({ tls }, { tlsIssuer }) =>
            tlsIssuer !== undefined &&
            tls !== "cert-manager" && {
                key: "tlsIssuer",
                value: tlsIssuer,
                fix: "It requires tls cert-manager. Set that, or unset tlsIssuer.",
            },
        "whenSet",
    ],
    [
        ["tls", "tlsClientAuth"],
        ({ tls, tlsClientAuth }) =>
            tlsClientAuth &&
            tls === "off" && {
                key: "tlsClientAuth",
                value: true,
                fix: "It requires TLS. Enable tls, or unset tlsClientAuth.",
            },
    ],
    [
        ["clients", "tls", "tlsClientAuth"],
        ({ clients, tls, tlsClientAuth }) =>
            clients
                .filter(({ login }) => login === "certificate" && (tls === "off" || !tlsClientAuth))
                .map(({ name }) => ({
                    key: `clients.${name}.login`,
                    value: "certificate",
                    fix: "Certificate login requires TLS and tlsClientAuth. Enable both, or use password.",
                })),
    ],
    [
        ["tls", "tlsCaGenerations"],
        ({ tls }, { tlsCaGenerations }) =>
            tlsCaGenerations !== undefined &&
            tls !== "generated" &&
            (tls !== "cert-manager" || tlsCaGenerations.length > 1) && {
                key: "tlsCaGenerations",
                value: tlsCaGenerations,
                fix: "It requires tls generated, or cert-manager and a single number. Change tls, or unset tlsCaGenerations.",
            },
    ],
    [
        ["tls", "tlsExtraNames", "tlsMigration"],
        ({ tls, tlsExtraNames, tlsMigration }) =>
            tlsExtraNames.length > 0 &&
            ![tls, tlsMigration?.from].some((source) => source === "generated" || source === "cert-manager") && {
                key: "tlsExtraNames",
                value: tlsExtraNames,
                fix: `With tls ${tls}, the program issues no certificate. Use generated or cert-manager, or unset tlsExtraNames.`,
            },
    ],
    [
        ["auth", "enableV2"],
        ({ auth, enableV2 }) =>
            !auth &&
            enableV2 && {
                key: "auth",
                value: auth,
                fix: "The program cannot turn off the v2 API's own auth. Unset enableV2, or leave auth on.",
            },
    ],
    [
        ["rootPasswordSecret", "rootPasswordSecretKey"],
        ({ rootPasswordSecretKey }, { rootPasswordSecret }) =>
            rootPasswordSecret === undefined &&
            rootPasswordSecretKey !== PASSWORD_KEY && {
                key: "rootPasswordSecretKey",
                value: rootPasswordSecretKey,
                fix: "It requires rootPasswordSecret. Set that, or unset rootPasswordSecretKey.",
            },
        "whenSet",
    ],
    [["version", "image"], imageVersionMismatch],
    [["version", "image", "allowVulnerableVersion"], knownVulnerabilities],
    [["rootPassword", "previousRootPassword", "rootPasswordSecret"], passwordsWithSecret, "whenSet"],
    [["rootPassword", "previousRootPassword"], invalidRotation],
    [["resources"], ({ resources }) => requestsAboveLimits("resources", resources)],
    [["helperResources"], (_, { helperResources = {} }) => requestsAboveLimits("helperResources", helperResources)],
    [["etcdFlags", "version", "image", "tls"], flagProblems],
    [
        ["maxRequestSize", "etcdFlags"],
        ({ maxRequestSize, etcdFlags }) =>
            maxRequestSize !== undefined &&
            "max-request-bytes" in etcdFlags && {
                key: "maxRequestSize",
                value: maxRequestSize,
                fix: "etcdFlags.max-request-bytes sets the same limit. Remove that flag.",
            },
    ],
    [["pod"], podRefusals],
    [["podLabels"], ({ podLabels }) => reservedLabels("podLabels", podLabels)],
    [["memberLabels"], ({ memberLabels }) => reservedLabels("memberLabels", memberLabels)],
    [["jobLabels"], ({ jobLabels }) => reservedLabels("jobLabels", jobLabels)],
    [["commonLabels"], ({ commonLabels }) => reservedLabels("commonLabels", commonLabels)],
    [
        ["clientServiceType", "memberServices", "loadBalancerClass"],
        (options) => missingLoadBalancer(options, "loadBalancerClass"),
    ],
    [
        ["clientServiceType", "memberServices", "loadBalancerSourceRanges"],
        (options) => missingLoadBalancer(options, "loadBalancerSourceRanges"),
    ],
];

/** `invalid` lists the keys that failed their own check. They are left out of `args`. `options` has the defaults for them and for unresolved keys. */
export function conflicts(args: PlainArgs, options: EtcdOptions, invalid: Set<Key>): Problem[] {
    const isPending = (key: Key) => isUnresolved(args[key]);
    return CONFLICTS.filter(
        ([keys, , whenSet]) => !keys.some((key) => invalid.has(key) || (!whenSet && isPending(key))),
    )
        .flatMap(([, find]) => find(options, args))
        .filter((found) => found !== undefined && found !== false);
}

function recoverFromOutOfRange({ recoverFrom = 0, replicas }: EtcdOptions): Finding {
    const allowed = `an ordinal from 0 to ${replicas - 1}, because replicas is ${replicas}`;
    return recoverFrom >= replicas && { key: "recoverFrom", value: recoverFrom, allowed };
}

/** Migration works only without TLS, and from one source cluster. */
function migrationConflicts({ adopt, joinExisting, tls, egress }: EtcdOptions): Finding[] {
    const joins = joinExisting.length > 0;
    return [
        adopt && tls !== "off" && { key: "adopt", value: adopt, fix: "It requires tls off. Set that, or unset adopt." },
        joins &&
            tls !== "off" && {
                key: "joinExisting",
                value: joinExisting,
                fix: "It requires tls off. Set that, or unset joinExisting.",
            },
        joins &&
            adopt && {
                key: "joinExisting",
                value: joinExisting,
                fix: "It cannot be combined with adopt. Unset one of them.",
            },
        joins &&
            egress === "restricted" && {
                key: "egress",
                value: egress,
                fix: "That would block the cluster in joinExisting. Set egress to open while joinExisting is set.",
            },
    ];
}

/** Applies even if existing volumes were expanded by hand, because a new or replacement volume gets `storageSize`. */
function quotaAboveVolume({ storageSize, quotaBackendBytes }: EtcdOptions, args: PlainArgs): Finding {
    const fix = `It must be less than storageSize (${storageSize}), the size of every new volume. Lower it, or raise storageSize.`;
    const isAbove = args.quotaBackendBytes !== undefined && quotaBackendBytes >= parseQuantity(storageSize)!;
    return isAbove && { key: "quotaBackendBytes", value: args.quotaBackendBytes, fix };
}

/** Kubernetes appends a suffix to a CronJob's name to name its Jobs. */
const MAX_CRON_JOB_NAME = 52;

function cronJobTooLong({ name, backup, defragmentation }: EtcdOptions): Finding {
    const names = namesOf("");
    const maxLength = MAX_CRON_JOB_NAME - Math.max(names.backup.length, names.defragmentation.length);
    const fix = `With backup or defragmentation, the CronJob names limit it to ${maxLength} characters. Shorten it, or disable both.`;
    const hasJobs = backup !== undefined || defragmentation !== "off";
    return hasJobs && name.length > maxLength && { key: "name", value: name, fix };
}

function hostTooLong({ name, namespace, clusterDomain }: EtcdOptions): Finding {
    const { length } = memberHost(name, MAX_REPLICAS - 1, namespace, clusterDomain);
    const fix = `The host name <name>-0.<name>.<namespace>.svc.<clusterDomain> has ${length} characters, and the limit is ${MAX_HOST_LENGTH}. Shorten name or namespace.`;
    return length > MAX_HOST_LENGTH && { key: "clusterDomain", value: clusterDomain, fix };
}

/** Once auth is on, the pods can set a password only with etcdctl, which cuts it off at the first space. */
function invalidRotation(_: EtcdOptions, { rootPassword, previousRootPassword }: PlainArgs): Finding {
    if (previousRootPassword === undefined || rootPassword === undefined) {
        return undefined;
    }
    if (rootPassword.includes(" ")) {
        const allowed = `${SETTINGS.rootPassword.allowed}, without spaces during a rotation`;
        return { key: "rootPassword", value: HIDDEN, allowed };
    }
    const fix = "It equals rootPassword. Set rootPassword to the new password, or unset previousRootPassword.";
    return rootPassword === previousRootPassword && { key: "previousRootPassword", value: HIDDEN, fix };
}

/** With `rootPasswordSecret`, both passwords come from that Secret. */
function passwordsWithSecret(_: EtcdOptions, args: PlainArgs): Finding[] {
    const both = ["rootPassword", "previousRootPassword"] as const;
    return both.map((key) => {
        const hasBoth = args.rootPasswordSecret !== undefined && args[key] !== undefined;
        return (
            hasBoth && { key, value: HIDDEN, fix: "It cannot be combined with rootPasswordSecret. Unset one of them." }
        );
    });
}

/** Either the image's tag or `version` must give a supported version. If both give one, they must agree. */
function imageVersionMismatch(_: EtcdOptions, { image, version }: PlainArgs): Finding {
    if (!image) {
        return undefined;
    }
    const tagged = versionOfImage(image);
    if (tagged && version && tagged !== version.replace(/^v/, "")) {
        return { key: "image", value: image, fix: `Its tag does not match version (${version}). Change one of them.` };
    }
    const fix = `Its tag names no supported etcd version. Change the tag, or set version. Supported: ${SUPPORTED_VERSIONS}.`;
    return !version && (!tagged || !isSupportedVersion(tagged)) && { key: "image", value: image, fix };
}

/**
 * Checks only the desired version, so that a cluster can upgrade from a vulnerable one. Unsupported versions are reported
 * elsewhere.
 */
function knownVulnerabilities({ version, allowVulnerableVersion }: EtcdOptions, args: PlainArgs): Finding {
    if (allowVulnerableVersion || !isSupportedVersion(version) || isSafeVersion(version)) {
        return undefined;
    }
    const key = args.version === undefined ? "image" : "version";
    return {
        key,
        value: args[key],
        fix: `That version has known vulnerabilities. Use ${SUPPORTED_VERSIONS}. See SECURITY.md, 'etcd versions with known vulnerabilities'.`,
    };
}
