/**
 * Warnings about settings that are valid but probably unintended. The defaults cause none. Neither does an even
 * `initialClusterSize`, because the remaining members join at once and only `replicas` matters afterwards.
 */
import * as pulumi from "@pulumi/pulumi";

import { redacted } from "../util/redact";
import { meshWarnings } from "../pods/meshes";
import type { EtcdOptions } from "../config/options";
import { awaitedArguments, resolved } from "../config/outputs";
import type { PlainArgs } from "../config/setting";
import { sizingWarnings } from "../server/sizing";
import { isIssuedTo } from "../tls/issuer-reference";
import { isRestricted } from "../network/load-balancer";
import { defaultQuota, formatMi, MAX_RECOMMENDED_QUOTA, volumeSizeFor } from "../storage/database-quota";
import { parseQuantity } from "../config/quantity";
import { isSafeVersion } from "../images/supported-versions";

/** `args` lets a warning quote a size as the user wrote it. */
const WARNINGS: ((options: EtcdOptions, args: PlainArgs) => string[])[] = [
    replicaWarnings,
    versionWarnings,
    affinityWarnings,
    storageWarnings,
    sizingWarnings,
    certificateWarnings,
    authWarnings,
    clientWarnings,
    loadBalancerWarnings,
    podWarnings,
    meshWarnings,
    migrationWarnings,
    tlsMigrationWarnings,
    storageMigrationWarnings,
    v2Warnings,
];

/** Logs each warning as soon as the arguments that it depends on are known. */
export function logWarnings(options: EtcdOptions, component: pulumi.Resource): void {
    const log = (texts: string[], secrets: string[] = []) =>
        texts.forEach((text) => void pulumi.log.warn(redacted(text, secrets), component));
    for (const find of WARNINGS) {
        const found = resolved(options, find);
        if (Array.isArray(found)) {
            log(found);
        } else {
            found.apply(async (texts) => log(texts, (await awaitedArguments(options))?.secrets));
        }
    }
}

function replicaWarnings({ replicas }: EtcdOptions): string[] {
    if (replicas % 2 === 1) {
        return [];
    }
    const failures = replicas / 2 - 1;
    return [
        `replicas is ${replicas}: the cluster tolerates the loss of ${failures}, the same as with ${replicas - 1}, and has one more member that can fail. This is safe, but an odd number (${replicas - 1} or ${replicas + 1}) is better.`,
    ];
}

function versionWarnings({ version }: EtcdOptions): string[] {
    if (isSafeVersion(version)) {
        return [];
    }
    return [
        `version is ${version}, which has known vulnerabilities: a user who can read one key can watch all later keys (CVE-2026-73499), and connections to a TLS port can exhaust memory (CVE-2026-73500). Upgrade one minor version at a time, then unset allowVulnerableVersion.`,
    ];
}

/** The program has no permission to list nodes, so it cannot check that there are enough. */
function affinityWarnings({ affinity, replicas }: EtcdOptions): string[] {
    if (affinity !== "hard" || replicas === 1) {
        return [];
    }
    return [
        `affinity is hard: ${replicas} members need ${replicas} nodes that they can be scheduled on. With fewer, some pods stay Pending and pulumi up fails. A member whose node is lost also needs a spare node to return. Running members are not affected.`,
    ];
}

/** A full volume is worse than a full database: the member crashes, and deleting keys does not help. */
function storageWarnings({ storageSize, quotaBackendBytes }: EtcdOptions, args: PlainArgs): string[] {
    const storage = parseQuantity(storageSize)!;
    const warnings = [];
    if (volumeSizeFor(quotaBackendBytes) > storage) {
        const full = "so the volume may fill up before the quota stops writes, and the member would crash";
        const max = defaultQuota(storage);
        warnings.push(
            quotaBackendBytes > max
                ? `quotaBackendBytes is ${args.quotaBackendBytes}: with the WAL and a second copy of the database, it needs a volume of ${formatMi(volumeSizeFor(quotaBackendBytes), Math.ceil)}. storageSize is ${storageSize}, ${full}. Raise storageSize, or lower the quota to ${formatMi(max)}.`
                : `storageSize is ${storageSize}: the WAL and the file system use up to 512Mi in addition to the database, ${full}. Use at least 1Gi, or 5Gi if the data will grow.`,
        );
    }
    if (quotaBackendBytes > MAX_RECOMMENDED_QUOTA) {
        warnings.push(
            `quotaBackendBytes is ${args.quotaBackendBytes}: etcd recommends at most 8Gi. A larger database slows down restarts and joins, and must fit in memory.`,
        );
    }
    return warnings;
}

/** Only `externalHost`, `memberServices.host` and `tlsExtraNames` add an external name or address to the certificate. */
function certificateWarnings({
    tls,
    tlsExtraNames,
    clientServiceType,
    memberServices,
    externalHost,
}: EtcdOptions): string[] {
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

function authWarnings({ auth, tlsClientAuth, clientNamespaces, clientCidrs }: EtcdOptions): string[] {
    if (auth) {
        return [];
    }
    const isOpen = clientNamespaces.length + clientCidrs.length === 0;
    const who = `every ${tlsClientAuth ? "certificate holder" : "client"} ${isOpen ? "that can reach the cluster" : clientCidrs.length === 0 ? "in clientNamespaces" : "that the NetworkPolicy admits"}`;
    const advice = isOpen
        ? "Set clientNamespaces to the namespaces of your applications."
        : "Make sure that your network plugin enforces NetworkPolicies.";
    return [`auth is false: ${who} can read and write all keys and remove members. ${advice}`];
}

/** With `tlsClientAuth`, a client without a certificate cannot connect. */
function clientWarnings(options: EtcdOptions): string[] {
    const needsCertificates = options.tls === "cert-manager" && options.tlsClientAuth;
    return options.clients
        .filter((client) => needsCertificates && !isIssuedTo(options, client))
        .map(
            ({ name, namespace: where }) =>
                `clients.${name} gets no certificate, so it cannot connect: an Issuer signs only in its own namespace, and the client is in ${where}. Set tlsIssuer to a ClusterIssuer, or issue the client a certificate from the same CA yourself.`,
        );
}

/** The client Service and the member Services have separate annotations, so each is checked. */
function loadBalancerWarnings(options: EtcdOptions): string[] {
    const { clientServiceType, memberServices, serviceAnnotations } = options;
    const text = (key: string) =>
        `${key} is LoadBalancer, without loadBalancerSourceRanges, a class or an internal annotation: on most clouds, etcd gets a public address. Set loadBalancerSourceRanges, or make the load balancer internal. See docs/production.md, 'Internal load balancers'.`;
    const balancers: [key: string, type: string | undefined, annotations: Record<string, string>][] = [
        ["clientServiceType", clientServiceType, serviceAnnotations],
        ["memberServices.type", memberServices?.type, memberServices?.annotations ?? {}],
    ];
    return balancers
        .filter(([, type, annotations]) => {
            const { loadBalancerSourceRanges: ranges, loadBalancerClass } = options;
            return type === "LoadBalancer" && !isRestricted({ ranges, class: loadBalancerClass, annotations });
        })
        .map(([key]) => text(key));
}

/** The program cannot tell whether the platform assigns a user. */
function podWarnings({ podSecurity, pod }: EtcdOptions): string[] {
    return podSecurity === "platform" && pod.securityContext === undefined
        ? [
              "podSecurity is platform: the Kubernetes cluster must assign a user and an fsGroup to the pods, as OpenShift does. Otherwise no pod starts (CreateContainerConfigError); in that case set podSecurity to fixed.",
          ]
        : [];
}

/** Without auth, anyone who reaches the client port has full access. The same holds for an open peer port. */
function migrationWarnings({ adopt, joinExisting, backup }: EtcdOptions): string[] {
    const text = (key: string) =>
        `${key} is set: if the existing cluster has no auth, anyone who can reach this one can read and write${backup ? ", and backups fail" : ""}. Give your clients the password, then unset ${key} to enable auth.`;
    return [
        ...(adopt ? [text("adopt")] : []),
        ...(joinExisting.length > 0
            ? [
                  `${text("joinExisting")} Until then the peer port, which has no authentication, is also open to everyone.`,
              ]
            : []),
    ];
}

function tlsMigrationWarnings({ tlsMigration, tlsClientAuth }: EtcdOptions): string[] {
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

function storageMigrationWarnings({ confirmStorageMigration }: EtcdOptions): string[] {
    return confirmStorageMigration === undefined
        ? []
        : [
              "confirmStorageMigration is set: unset it once pulumi up has succeeded. Until then a test volume exists, and the rollout may change PersistentVolumes.",
          ];
}

/** etcd snapshots contain only v3 data. */
function v2Warnings({ enableV2, backup }: EtcdOptions): string[] {
    return enableV2 && backup
        ? ["enableV2 is set with backup: backups do not include v2 data. If you need that data, export it separately."]
        : [];
}
