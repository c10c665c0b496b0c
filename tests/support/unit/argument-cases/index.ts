// Valid and invalid values for each argument of EtcdCluster, and the defaults.
import type { EtcdClusterArgs } from "../../../../components";
import type { EtcdOptions } from "../../../../components/etcd-cluster/settings/options";
import { EACH_SETTING } from "../../../../components/etcd-cluster/settings/topics";
import type { AnySetting } from "../../../../components/etcd-cluster/settings/values/setting";
import { examplesOf } from "../../../../tools/codegen/settings/examples";
import { ACCESS } from "./access";
import type { Cases } from "./cases";
import { MEMBERS } from "./members";
import { NETWORK } from "./network";
import { PODS } from "./pods";
import { STORAGE } from "./storage";

export { HOSTILE, type Cases } from "./cases";

const LISTED: Partial<Record<string, Cases>> = { ...MEMBERS, ...PODS, ...STORAGE, ...NETWORK, ...ACCESS };

/** For a setting that is not listed: its examples, and values that no kind of setting accepts. */
function declaredCases(setting: AnySetting): Cases {
    const examples = [...examplesOf(setting)];
    return {
        ...(setting.needs ? { good: [], together: examples } : { good: examples }),
        type: [null, [[]]],
        range: [""],
    };
}

export const CASES = Object.fromEntries(
    EACH_SETTING.map(([key, setting]) => [key, LISTED[key] ?? declaredCases(setting)]),
) as Record<keyof EtcdClusterArgs, Cases>;

/** The released defaults, pinned: a change here is a change for every stack that does not set the key. */
export const DEFAULTS: Partial<EtcdOptions> = {
    layout: { memberServices: false, clients: [], backup: undefined, recoverStore: undefined, monitoring: false },
    replicas: 3,
    name: "infra-etcd-cluster",
    namespace: "default",
    images: {
        version: "3.7.5",
        etcd: "gcr.io/etcd-development/etcd:v3.7.5",
        kubectl: "registry.k8s.io/kubectl:v1.37.4",
        rclone: "docker.io/rclone/rclone:1.76.1",
        node: "docker.io/library/node:26.15.1-alpine",
    },
    version: "3.7.5",
    allowVulnerableVersion: false,
    allowDowngrade: false,
    image: undefined,
    toolboxImage: "docker.io/library/busybox:1.37.0-musl",
    kubectlImage: undefined,
    imagePullPolicy: "IfNotPresent",
    imageRegistry: undefined,
    etcdFlags: {},
    maxRequestSize: undefined,
    enableV2: false,
    imagePullSecrets: [],
    tolerations: [],
    nodeSelector: {},
    priorityClassName: undefined,
    topologySpread: "soft",
    podLabels: {},
    podAnnotations: {},
    memberLabels: {},
    memberAnnotations: {},
    memberAffinity: {},
    jobLabels: {},
    jobAnnotations: {},
    jobAffinity: {},
    commonLabels: {},
    commonAnnotations: {},
    helperResources: {},
    podSecurity: "fixed",
    pod: {},
    preflightChecks: true,
    serviceAnnotations: {},
    loadBalancerSourceRanges: [],
    loadBalancerClass: undefined,
    memberServices: undefined,
    stableAddresses: false,
    initialClusterSize: 3,
    storageClass: undefined,
    storageSize: "1Gi",
    quotaBackendBytes: 2 ** 28,
    autoCompaction: "1h",
    defragmentation: "off",
    replaceLostMemberAfter: "off",
    storageSelector: {},
    confirmStorageMigration: undefined,
    pvcLabels: {},
    pvcAnnotations: {},
    deletePvcsOnDestroy: false,
    restartTrigger: undefined,
    resources: { requests: { cpu: "100m", memory: "256Mi" }, limits: { memory: "1536Mi" } },
    affinity: "soft",
    clientServiceType: "ClusterIP",
    nodePort: undefined,
    clientNamespaces: [],
    clientCidrs: [],
    monitoringNamespace: undefined,
    egress: "open",
    apiServerCidrs: [],
    initialClusterToken: undefined,
    recoverFrom: undefined,
    recoverSnapshot: undefined,
    confirmRollback: undefined,
    acceptVolumes: undefined,
    confirmEmptyCluster: undefined,
    confirmKeptVolumes: undefined,
    adopt: false,
    joinExisting: [],
    backup: undefined,
    monitoring: undefined,
    tls: "generated",
    tlsSecret: undefined,
    tlsIssuer: undefined,
    tlsClientAuth: false,
    tlsExtraNames: [],
    tlsLifetime: undefined,
    tlsKeyAlgorithm: undefined,
    tlsCaGenerations: [1],
    tlsMigration: undefined,
    externalHost: undefined,
    auth: true,
    authTokenType: undefined,
    authTokenTtl: undefined,
    rootPasswordSecret: undefined,
    rootPasswordSecretKey: "password",
    clients: [],
    jwtKeyGeneration: 0,
    clusterDomain: "cluster.local",
};
