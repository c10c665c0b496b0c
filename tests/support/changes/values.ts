// The values between which each setting is changed. A setting without an entry is a type error.
import type { Key, PlainArgs } from "../../../components/etcd-cluster/settings/values/setting";
import { DEFAULT_IMAGES } from "../../../components/etcd-cluster/settings/formats/default-images";
import { BACKUP_NAME } from "../unit/configurations";

export interface Values {
    /** Each is changed to the next. Where it can, the next one removes a field that conflicts with one that it adds. */
    values: unknown[];
    /** The other settings without which the values are invalid. */
    needs?: PlainArgs;
}

const of = (...values: unknown[]): Values => ({ values });

const ON = of(true);
const MAPS = of({ "example.org/first": "a" }, { "example.org/second": "b" });
const TEXTS = of("first", "second");
const CIDRS = of(["192.0.2.0/24"], ["198.51.100.0/24", "2001:db8::/32"]);
const RESOURCES = of({ limits: { cpu: "2" } }, { requests: { cpu: "3" } });

const pool = { matchExpressions: [{ key: "pool", operator: "Exists" }] };
const AFFINITIES = of(
    { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [pool] } } },
    { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 1, preference: pool }] } },
);

const podWith = (source: object, variable: object, seccompProfile: object) => ({
    securityContext: { seccompProfile },
    volumes: [{ name: "scratch", ...source }],
    containers: [{ name: "etcd", env: [{ name: "TZ", ...variable }] }],
});

const s3 = { bucket: "backups", secret: "store-keys", region: "eu-west-1" };
const backup = { schedule: "@daily", recoveryWindow: "7d", s3 };
/** So that a change to the pods also reaches the CronJobs and the Deployments. */
const ALL_WORKLOADS = { backup, defragmentation: "@hourly" };
const BALANCER = { clientServiceType: "LoadBalancer" } as const;

export const VALUES: Record<Key, Values> = {
    replicas: of(1, 5, 1),
    initialClusterSize: of(1, 2),
    name: TEXTS,
    // A stack needs its own namespace, so `previews.test.ts` makes this change itself.
    namespace: of(),
    resources: { ...RESOURCES, needs: ALL_WORKLOADS },
    affinity: of("hard", "none"),
    restartTrigger: TEXTS,

    version: of("3.7.3", "3.7.4"),
    allowVulnerableVersion: ON,
    allowDowngrade: ON,
    // Another tag would change the version too.
    image: of(`first.example/etcd:v${DEFAULT_IMAGES.version}`, `second.example/etcd:v${DEFAULT_IMAGES.version}`),
    toolboxImage: of("first.example/busybox:1.37.0", "second.example/busybox:1.37.0"),
    kubectlImage: of("first.example/kubectl:1", "second.example/kubectl:1"),
    imagePullPolicy: of("Always", "Never"),
    imageRegistry: of("first.example", "second.example"),

    etcdFlags: of({ "log-level": "warn" }, { "bcrypt-cost": "4" }),
    maxRequestSize: of("64Ki", "1Mi"),
    enableV2: { ...ON, needs: { version: "3.5.35" } },

    imagePullSecrets: of(["first"], ["second"]),
    tolerations: of([{ key: "a", operator: "Equal", value: "b" }], [{ key: "a", operator: "Exists" }]),
    nodeSelector: MAPS,
    priorityClassName: of("system-cluster-critical", "system-node-critical"),
    topologySpread: of("hard", "none"),
    podLabels: MAPS,
    podAnnotations: MAPS,
    memberLabels: MAPS,
    memberAnnotations: MAPS,
    memberAffinity: AFFINITIES,
    jobLabels: MAPS,
    jobAnnotations: MAPS,
    jobAffinity: AFFINITIES,
    commonLabels: MAPS,
    helperResources: { ...RESOURCES, needs: ALL_WORKLOADS },
    podSecurity: of("platform"),
    pod: {
        values: [
            podWith(
                { emptyDir: { sizeLimit: "16Mi" } },
                { value: "a" },
                { type: "Localhost", localhostProfile: "etcd" },
            ),
            podWith(
                { configMap: { name: "a" } },
                { valueFrom: { fieldRef: { fieldPath: "metadata.name" } } },
                { type: "RuntimeDefault" },
            ),
        ],
        needs: ALL_WORKLOADS,
    },
    preflightChecks: of(false),

    storageClass: TEXTS,
    storageSize: of("2Gi", "3Gi"),
    quotaBackendBytes: of("64Mi", "128Mi"),
    autoCompaction: of("off", "1000 revisions"),
    storageSelector: MAPS,
    confirmStorageMigration: of("1Gi"),
    pvcLabels: MAPS,
    pvcAnnotations: MAPS,
    deletePvcsOnDestroy: ON,
    replaceLostMemberAfter: of("15m", "1h"),
    tlsLifetime: of("825d", "5y"),
    defragmentation: of("@hourly", "@daily"),

    clientServiceType: of("LoadBalancer", "NodePort", "LoadBalancer"),
    nodePort: { ...of(30379, 30380), needs: BALANCER },
    serviceAnnotations: MAPS,
    loadBalancerSourceRanges: { ...CIDRS, needs: BALANCER },
    loadBalancerClass: { ...of("example.org/first", "example.org/second"), needs: BALANCER },
    memberServices: of({ type: "LoadBalancer", annotations: { a: "%d" } }, { type: "NodePort" }, { type: "ClusterIP" }),
    stableAddresses: ON,
    clientNamespaces: of(["first"], ["second"]),
    clientCidrs: CIDRS,
    monitoringNamespace: TEXTS,
    egress: of("restricted"),
    apiServerCidrs: { ...CIDRS, needs: { egress: "restricted" } },
    externalHost: of("etcd.example.org", "192.0.2.7"),
    clusterDomain: { ...of("first.example", "second.example"), needs: { tls: "off" } },

    auth: of(false),
    authTokenType: of("jwt", "simple"),
    authTokenTtl: of("10m", "1h"),
    rootPassword: of("first-password", "second-password"),
    previousRootPassword: { ...of("first-password", "second-password"), needs: { rootPassword: "third-password" } },
    rootPasswordSecret: TEXTS,
    rootPasswordSecretKey: { ...TEXTS, needs: { rootPasswordSecret: "mine" } },
    initialClusterToken: TEXTS,
    jwtKeyGeneration: of(1, 2),
    clients: of({ orders: { admin: true } }, { orders: { access: [{ prefix: "/a/" }], generations: [2, 1] } }),

    tls: of("cert-manager", "off"),
    tlsSecret: { ...TEXTS, needs: { tls: "secret" } },
    tlsIssuer: { ...of("ClusterIssuer/first", "second"), needs: { tls: "cert-manager" } },
    tlsClientAuth: ON,
    tlsExtraNames: of(["etcd.example.org"], ["192.0.2.7"]),
    tlsCaGenerations: of([1, 2], [2, 1]),
    tlsMigration: of({ stage: "prepare", from: "off" }, { stage: "switch", from: "off" }),

    recoverFrom: of(0, 1),
    recoverSnapshot: { ...of("backup:latest", "archive:latest"), needs: { recoverFrom: 0, backup } },
    confirmRollback: {
        ...of(`${BACKUP_NAME}@cdf818194e3a8c32`, `${BACKUP_NAME}@0df818194e3a8c32`),
        needs: { recoverFrom: 0, recoverSnapshot: "backup:latest", backup },
    },
    acceptVolumes: TEXTS,
    confirmKeptVolumes: of("0-0b2c6f1e", "0-0b2c6f1e,1-7a5d2f90"),
    confirmEmptyCluster: of("0b2c6f1e-8d3a-4c57-9e41-7a5d2f90c3b8", "1b2c6f1e-8d3a-4c57-9e41-7a5d2f90c3b8"),

    adopt: { ...ON, needs: { tls: "off", version: "3.5.35" } },
    joinExisting: { ...of(["http://first.example:2379"], ["http://second.example:2379"]), needs: { tls: "off" } },

    backup: of(
        backup,
        { schedule: "@hourly", recoveryWindow: "1d", azure: { account: "storage", container: "backups" } },
        { schedule: "@daily", volume: "backups" },
        { schedule: "@daily", gcs: { bucket: "backups" }, serviceAccountName: "mine" },
    ),
    monitoring: {
        ...of({ enabled: true, labels: { release: "a" } }, { enabled: true, documents: "https://example.org" }),
        needs: { monitoringNamespace: "first" },
    },
};
