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
export const CONTAINER = "etcd";
export const ARCHIVER_CONTAINER = "archive";

/** The annotation with Pulumi's recovery request. */
export const RECOVER_FROM = "etcd-cluster/recover-from";
/** The annotation of the request ConfigMap that permits a bootstrap; see resources/members/bootstrap-permit.ts. */
export const BOOTSTRAP_PERMIT = "etcd-cluster/bootstrap-in";
/** The annotation of the request ConfigMap with the UID of the cluster-state ConfigMap. */
export const RECORDED_STATE = "etcd-cluster/cluster-state";
/** The annotation of a migrated PVC template. scripts/migration/check-storage.sh reads it by name. */
export const STORAGE_MIGRATION = "etcd-cluster/storage-migration";
/** The annotation of the rollout Job; see resources/rollout/published-settings.ts. */
export const PUBLISHED_SETTINGS = "etcd-cluster/settings";
/** The annotation of the list of users: the namespaces that `clients` sets, as JSON by client name. */
export const CLIENT_NAMESPACES = "etcd-cluster/client-namespaces";
/** The annotation that marks a StatefulSet's second revision of one template; see update/patches/revision-stamp.ts. */
export const STAMP = "etcd-cluster/stamped-generation";
/** The desired volume size after a resize. The scripts in scripts/lib/ read this annotation by name. */
export const STORAGE_SIZE = "etcd-cluster/storage-size";
/** The StatefulSet's annotation with the URN of its component; see update/preflight/owner.ts. */
export const OWNER = "etcd-cluster/owner";
/** The annotation of a Job that `pulumi up` has ended, with the reason. Its pod is deleted then, or never existed. */
export const JOB_FAILURE = "etcd-cluster/failure";
/** Matches the prefix of an annotation that instructs Pulumi, or that the program keeps its own records in. */
export const RESERVED_PREFIX = /^([^/]+\.)?(pulumi\.com|etcd-cluster)\//;

export const CURRENT_CA = "the CA";

/** The one certificate in the ConfigMap of resources/tls/expiries.ts that may expire without harm. */
export const PREVIOUS_CA = "the previous copy of the CA";
/** The keys of the ConfigMap of resources/tls/expiries.ts. */
export const EXPIRIES = "expiries";
export const INHERITED_LIFETIME = "inherited-lifetime";

/** A Job's name is also a label of its pods. The longest cluster name leaves room for enough of each suffix to tell them apart. */
const cutToJobName = (name: string): string => name.slice(0, 63);

/** The names of the Kubernetes objects of the cluster called `name`. */
export const namesOf = (name: string) => ({
    statefulSet: name,
    headlessService: name,
    clientService: `${name}-client`,
    clusterState: `${name}-formation`,
    /** The request ConfigMap, through which Pulumi requests a recovery. */
    recoveryRequest: `${name}-recovery`,
    /** The ConfigMap through which `etcd-cluster` requests a recovery. Must match COMMAND_NAME in scripts/lib/env.sh. */
    commandRequest: `${name}-recovery-command`,
    serviceAccount: name,
    role: name,
    disruptionBudget: name,
    networkPolicy: name,
    egressPolicy: `${name}-egress`,
    /** The rollout Job, its ServiceAccount and its Role. */
    rollout: `${name}-rollout`,
    rootPasswordSecret: `${name}-root-password`,
    /** The backup CronJob, its ServiceAccount, its Role, and the ConfigMap with the backup results. */
    backup: `${name}-backup`,
    /** The Job that takes a backup before a change. It stays suspended until the gate resumes it. */
    beforeChange: `${name}-before-change`,
    /** The Job that decides whether a change needs a backup. Pulumi waits for it before changing the StatefulSet. */
    backupGate: `${name}-backup-gate`,
    /** The Job that tests the store when the backup settings change, or else the mirror of the Node.js image. */
    backupCheck: cutToJobName(`${name}-backup-check`),
    /** The Job that searches the store before a new stack's first start. It stays suspended until the rollout resumes it. */
    backupSurvey: `${name}-backup-survey`,
    /** The Job that makes an empty `backup.volume` writable. It stays suspended until a backup pod resumes it. */
    backupVolume: `${name}-backup-volume`,
    /** The suspended Job that `etcd-cluster backup list` copies. */
    backupList: cutToJobName(`${name}-backup-list`),
    /** The Deployment that exports the backup results as metrics. */
    backupMetrics: `${name}-backup-metrics`,
    /** The Deployment behind continuous backups. */
    archiver: `${name}-archiver`,
    /** The NetworkPolicy that lets backup pods reach a credential agent. */
    backupIdentity: `${name}-backup-identity`,
    /** The restore Job, its ServiceAccount and its Role. */
    restore: `${name}-restore`,
    /** The suspended Jobs and the Role that `etcd-cluster restore` copies or binds. */
    restoreTemplate: cutToJobName(`${name}-restore-template`),
    replayTemplate: cutToJobName(`${name}-replay-template`),
    /** The objects that `etcd-cluster restore` creates from a template. */
    restoreNow: cutToJobName(`${name}-restore-now`),
    dashboard: `${name}-dashboard`,
    /** The defragmentation CronJob, its ServiceAccount and its Role. */
    defragmentation: `${name}-defrag`,
    /** The CronJob that replaces a lost member, its ServiceAccount and its Role. */
    replacement: `${name}-repair`,
    /** The ConfigMap that says when the generated certificates expire. */
    certificates: `${name}-certificates`,
    /** The Certificate, Secret and Issuer of the CA that cert-manager creates. */
    ca: `${name}-ca`,
    /** The self-signed Issuer that issues the CA certificate. */
    selfSigned: `${name}-self-signed`,
    /** The Job that checks the new storage before a migration, its ServiceAccount and its Role. */
    storageCheck: `${name}-storage`,
    /** The Job that checks the new certificate's Secret before a TLS migration. */
    tlsCheck: `${name}-tls-check`,
});

export type Names = ReturnType<typeof namesOf>;

/** The longest cluster name that works with every feature. A CronJob's name has at most 52 characters, and ours add 7. */
export const MAX_NAME_LENGTH = 45;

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

const appLabels =
    (app: string) =>
    (name: string): Record<string, string> => ({ ...podLabelsOf(name), app });

/**
 * The labels of all objects, and the members' selector. Never add a value that can change, such as a version: a
 * StatefulSet's selector and PVC template are immutable.
 */
export const labelsOf = appLabels("etcd");

/** The members' labels, as kubectl and the API server take a selector. */
export const selectorOf = (name: string): string =>
    Object.entries(labelsOf(name))
        .map((label) => label.join("="))
        .join();

/** A label of the members' pods that the headless Service does not select; see resources/network/services.ts. */
export const MEMBER_LABEL = "etcd-cluster/member";

/** Labels of the rollout pod. They differ from the members' so that no Service or disruption budget selects it. */
export const rolloutLabelsOf = appLabels("etcd-rollout");

/** The labels that a cluster's members and Job pods share, and that no other pod has. */
export function podLabelsOf(name: string): Record<string, string> {
    return { "k8s-app": name };
}

/** Labels of the backup and restore pods. */
export const backupLabelsOf = appLabels("etcd-backup");

export const archiverLabelsOf = (name: string): Record<string, string> => ({
    ...backupLabelsOf(name),
    "etcd-cluster/archiver": "true",
});

export const backupMetricsLabelsOf = appLabels("etcd-backup-metrics");

export const defragmentationLabelsOf = appLabels("etcd-defrag");

export const podName = (name: string, ordinal: number): string => `${name}-${ordinal}`;

/** DNS name of a member's pod. Its address changes with each restart. */
export function memberHost(name: string, ordinal: number, namespace: string, clusterDomain: string): string {
    return `${podName(name, ordinal)}.${name}.${namespace}.svc.${clusterDomain}`;
}

/** DNS name of a member's Service, with `stableAddresses`. Must match pod_host in scripts/lib/pod.sh. */
export function stableHost(name: string, ordinal: number, namespace: string, clusterDomain: string): string {
    return `${podName(name, ordinal)}.${namespace}.svc.${clusterDomain}`;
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

/**
 * Older stacks have a 10-character hash under another resource name. The object names must differ, because the engine
 * creates the new Secret before it deletes the old one.
 */
export const USER_LIST_HASH_LENGTH = 11;

/** etcd recommends at most seven members. Nine leaves room for replacing some. */
export const MAX_REPLICAS = 9;

/** The ordinals of `count` members, by default of all that can exist. */
export const ordinalsOf = (count = MAX_REPLICAS): number[] => [...Array(count).keys()];

export const PASSWORD_KEY = "password";

export const DEFAULT_NAMESPACE = "default";

/**
 * The type token differs from the package name, etcd-cluster. An alias could move a stack to a new token, but the stack
 * could then never return to an older version of this program.
 */
export const COMPONENT_TYPE = "etcd:index:EtcdCluster";

/** Matches the components and their children. */
export const OWN_URNS = "**etcd:*:*Cluster**";

/** Makes a Pulumi command spare a program's other resources. */
export const OWN_TARGETS = `--target '${OWN_URNS}'`;

/** The command that recreates deleted objects, and reverts changes by kubectl. */
export const REFRESHING_UPDATE = `pulumi up --refresh ${OWN_TARGETS}`;
