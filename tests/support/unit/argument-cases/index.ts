// Valid values, invalid values and the default for each argument of EtcdCluster. An argument without an entry is a type error.
import type { EtcdClusterArgs } from "../../../../components";
import type { EtcdOptions } from "../../../../components/etcd-cluster/config/options";
import { ACCESS } from "./access";
import type { Cases } from "./cases";
import { MEMBERS } from "./members";
import { NETWORK } from "./network";
import { PODS } from "./pods";
import { STORAGE } from "./storage";

export { HOSTILE, type Cases } from "./cases";

export const CASES: Record<keyof EtcdClusterArgs, Cases> = { ...MEMBERS, ...PODS, ...STORAGE, ...NETWORK, ...ACCESS };

/** Every default, pinned: a change here is a change for every stack that does not set the key. */
export const DEFAULTS: EtcdOptions = {
    replicas: 3,
    name: "infra-etcd-cluster",
    namespace: "default",
    version: "3.6.16",
    allowVulnerableVersion: false,
    allowDowngrade: false,
    image: "gcr.io/etcd-development/etcd:v3.6.16",
    toolboxImage: "docker.io/library/busybox:1.37.0-musl",
    kubectlImage: "registry.k8s.io/kubectl:v1.34.4",
    imagePullPolicy: "IfNotPresent",
    imageRegistry: undefined,
    etcdFlags: {},
    enableV2: false,
    imagePullSecrets: [],
    tolerations: [],
    nodeSelector: {},
    priorityClassName: undefined,
    topologySpread: "soft",
    podLabels: {},
    podAnnotations: {},
    commonLabels: {},
    helperResources: {},
    podSecurity: "fixed",
    pod: {},
    preflightChecks: true,
    serviceAnnotations: {},
    loadBalancerSourceRanges: [],
    loadBalancerClass: undefined,
    memberServices: undefined,
    initialClusterSize: 3,
    storageClass: undefined,
    storageSize: "1Gi",
    quotaBackendBytes: 2 ** 28,
    autoCompaction: "1h",
    defragmentation: "off",
    storageSelector: {},
    resources: { requests: { cpu: "100m", memory: "256Mi" }, limits: { memory: "1Gi" } },
    affinity: "soft",
    clientServiceType: "ClusterIP",
    nodePort: undefined,
    clientNamespaces: [],
    monitoringNamespace: undefined,
    egress: "open",
    apiServerCidrs: [],
    initialClusterToken: undefined,
    recoverFrom: undefined,
    recoverSnapshot: undefined,
    confirmRollback: undefined,
    acceptVolumes: undefined,
    adopt: false,
    joinExisting: [],
    backup: undefined,
    monitoring: undefined,
    tls: "generated",
    tlsSecret: undefined,
    tlsIssuer: undefined,
    tlsClientAuth: false,
    tlsExtraNames: [],
    tlsCaGenerations: [1],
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
