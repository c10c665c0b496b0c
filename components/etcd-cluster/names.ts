/**
 * Names, labels, ports and addresses, shared by manifests, outputs and tests. They are plain strings on purpose: a
 * resource that referred to another through an Output would be replaced together with it.
 */
import { createHash } from "crypto";

export const CLIENT_PORT = 2379;
export const PEER_PORT = 2380;
/** Serves health checks and metrics without authentication. Must match METRICS_PORT in scripts/lib/env.sh. */
export const METRICS_PORT = 2381;

/** Name of the PVC template. The PVCs are named `datadir-<pod>`. */
export const PVC_TEMPLATE = "datadir";
/** Name of the container that runs etcd. */
export const CONTAINER = "etcd";

/** The annotation of a migrated PVC template. scripts/migration/check-storage.sh reads it by name. */
export const STORAGE_MIGRATION = "etcd-cluster/storage-migration";
/** The annotation that marks a StatefulSet's second revision of one template; see preflight/kubectl-rollout.ts. */
export const STAMP = "etcd-cluster/stamped-generation";

export interface Names {
    statefulSet: string;
    headlessService: string;
    clientService: string;
    /** The cluster-state ConfigMap. */
    clusterState: string;
    /** The request ConfigMap, through which Pulumi requests a recovery. */
    recoveryRequest: string;
    serviceAccount: string;
    role: string;
    disruptionBudget: string;
    networkPolicy: string;
    egressPolicy: string;
    /** The rollout Job, its ServiceAccount and its Role. */
    rollout: string;
    rootPasswordSecret: string;
    /** The backup CronJob, its ServiceAccount, its Role, and the ConfigMap with the backup results. */
    backup: string;
    /** The Job that takes a backup before a change. It stays suspended until the gate resumes it. */
    beforeChange: string;
    /** The Job that decides whether a change needs a backup. Pulumi waits for it before changing the StatefulSet. */
    backupGate: string;
    /** The Job that tests the store when the backup settings change. */
    backupCheck: string;
    /** The Job that makes an empty `backup.volume` writable. It stays suspended until a backup pod resumes it. */
    backupVolume: string;
    /** The suspended Job that `npm run backup -- --list` copies. */
    backupList: string;
    /** The Job that takes a backup before a rollback. It stays suspended until the restore Job resumes it. */
    safetyBackup: string;
    /** The Deployment that exports the backup results as metrics. */
    backupMetrics: string;
    /** The NetworkPolicy that lets backup pods reach a credential agent. */
    backupIdentity: string;
    /** The restore Job, its ServiceAccount and its Role. */
    restore: string;
    /** The ConfigMap with the Grafana dashboard. */
    dashboard: string;
    /** The defragmentation CronJob, its ServiceAccount and its Role. */
    defragmentation: string;
    /** The Certificate, Secret and Issuer of the CA that cert-manager creates. */
    ca: string;
    /** The self-signed Issuer that issues the CA certificate. */
    selfSigned: string;
    /** The Job that checks the new storage before a migration, its ServiceAccount and its Role. */
    storageCheck: string;
    /** The Job that checks the new certificate's Secret before a TLS migration. */
    tlsCheck: string;
}

/** The names of the Kubernetes objects of the cluster called `name`. */
export function namesOf(name: string): Names {
    return {
        statefulSet: name,
        headlessService: name,
        clientService: `${name}-client`,
        clusterState: `${name}-formation`,
        recoveryRequest: `${name}-recovery`,
        serviceAccount: name,
        role: name,
        disruptionBudget: name,
        networkPolicy: name,
        egressPolicy: `${name}-egress`,
        rollout: `${name}-rollout`,
        rootPasswordSecret: `${name}-root-password`,
        backup: `${name}-backup`,
        beforeChange: `${name}-before-change`,
        backupGate: `${name}-backup-gate`,
        backupCheck: `${name}-backup-check`,
        backupVolume: `${name}-backup-volume`,
        backupList: `${name}-backup-list`,
        safetyBackup: `${name}-safety-backup`,
        backupMetrics: `${name}-backup-metrics`,
        backupIdentity: `${name}-backup-identity`,
        restore: `${name}-restore`,
        dashboard: `${name}-dashboard`,
        defragmentation: `${name}-defrag`,
        ca: `${name}-ca`,
        selfSigned: `${name}-self-signed`,
        storageCheck: `${name}-storage`,
        tlsCheck: `${name}-tls-check`,
    };
}

/**
 * Name of the Secret with the key that signs auth tokens. Each key has its own Secret, named in the pod template, so a
 * pod that is recreated on the old revision during a rotation still gets the old key.
 */
export function jwtKeyName(name: string, generation: number): string {
    return generation === 0 ? `${name}-jwt-key` : `${name}-jwt-key-${generation}`;
}

/** Name of a scripts ConfigMap. Like the token key, it belongs to one revision of a pod template. */
export function scriptsName(name: string, hash: string): string {
    return `${name}-scripts-${hash}`;
}

/** Name of the PVC that tests the target of a storage migration, and of the Job that writes to it. */
export const testVolumeName = (name: string, target: string) =>
    `${name}-test-${createHash("sha256").update(target).digest("hex").slice(0, 5)}`;

/** Name of a CA. Generation 1 has no suffix, because existing stacks use that name. */
export function caName(name: string, generation: number): string {
    return generation === 1 ? `${name}-ca` : `${name}-ca-${generation}`;
}

/**
 * Name of the Secret with the members' certificate and trusted CAs. As with the token key, each list of CAs has its own
 * Secret. There is a second reason here: a kubelet can briefly give a new pod the cached, old content of a Secret, and
 * etcd reads its CAs only at startup.
 */
export function tlsName(name: string, generations: number[]): string {
    return generations.join() === "1" ? `${name}-tls` : [`${name}-tls`, ...generations].join("-");
}

/**
 * The labels of all objects, and the members' selector. Never add a value that can change, such as a version: a
 * StatefulSet's selector and PVC template are immutable.
 */
export function labelsOf(name: string): Record<string, string> {
    return { "k8s-app": name, app: "etcd" };
}

/** Labels of the rollout pod. They differ from the members' so that no Service or disruption budget selects it. */
export function rolloutLabelsOf(name: string): Record<string, string> {
    return { "k8s-app": name, app: "etcd-rollout" };
}

/** The labels that a cluster's members and Job pods share, and that no other pod has. */
export function podLabelsOf(name: string): Record<string, string> {
    return { "k8s-app": name };
}

/** Labels of the backup and restore pods. */
export function backupLabelsOf(name: string): Record<string, string> {
    return { "k8s-app": name, app: "etcd-backup" };
}

export function backupMetricsLabelsOf(name: string): Record<string, string> {
    return { "k8s-app": name, app: "etcd-backup-metrics" };
}

export function defragmentationLabelsOf(name: string): Record<string, string> {
    return { "k8s-app": name, app: "etcd-defrag" };
}

/** DNS name of a member's pod. It is stable across restarts. */
export function memberHost(name: string, ordinal: number, namespace: string, clusterDomain: string): string {
    return `${name}-${ordinal}.${name}.${namespace}.svc.${clusterDomain}`;
}

export function memberUrl(
    scheme: string,
    name: string,
    ordinal: number,
    namespace: string,
    clusterDomain: string,
): string {
    return `${scheme}://${memberHost(name, ordinal, namespace, clusterDomain)}:${CLIENT_PORT}`;
}

/** Client URL of the cluster. It balances over the Ready members. */
export function clusterUrl(scheme: string, name: string, namespace: string, clusterDomain: string): string {
    return `${scheme}://${namesOf(name).clientService}.${namespace}.svc.${clusterDomain}:${CLIENT_PORT}`;
}

/** Name of the Service that exposes one member to external clients. */
export const memberServiceName = (name: string, ordinal: number) => `${name}-member-${ordinal}`;

/** Name of the Secret with an application's credentials. */
export const clientSecretName = (name: string, client: string) => `${name}-client-${client}`;

/**
 * Name of the Secret into which cert-manager writes an application's certificate. It cannot collide with another
 * application's Secret, because client names contain no dot.
 */
export const clientCertificateName = (name: string, client: string) => `${clientSecretName(name, client)}.tls`;

/** Name of the Secret that lists the etcd users for the rollout to create. */
export const userListSecretName = (name: string, hash: string) => `${name}-clients-${hash}`;

/** etcd recommends at most seven members. Nine leaves room for replacing some. */
export const MAX_REPLICAS = 9;

/** The key of the root password in its Secret. */
export const PASSWORD_KEY = "password";

export const DEFAULT_NAMESPACE = "default";
