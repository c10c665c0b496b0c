// The settings that adapt the pods and objects to a platform, for the unit and end-to-end tests.
import type { EtcdClusterArgs } from "../../../components";

/** A UID from the kind of range that OpenShift assigns to a namespace. */
export const PLATFORM_UID = 1_000_660_000;

const preferring = (pool: string) => ({
    nodeAffinity: {
        preferredDuringSchedulingIgnoredDuringExecution: [
            { weight: 1, preference: { matchExpressions: [{ key: "pool", operator: "In", values: [pool] }] } },
        ],
    },
});

export const ALL_POD_SETTINGS = {
    etcdFlags: { "heartbeat-interval": "200", "election-timeout": "2000", "log-level": "warn" },
    imagePullSecrets: ["mirror-login"],
    tolerations: [{ key: "dedicated", operator: "Equal", value: "etcd", effect: "NoSchedule" }],
    nodeSelector: { "kubernetes.io/os": "linux" },
    priorityClassName: "system-cluster-critical",
    topologySpread: "soft",
    podLabels: { "example.org/team": "databases" },
    podAnnotations: { "example.org/runbook": "https://example.org/run book" },
    memberLabels: { "example.org/kind": "member" },
    memberAnnotations: { "example.org/kind": "member" },
    memberAffinity: preferring("members"),
    jobLabels: { "example.org/kind": "job" },
    jobAnnotations: { "example.org/kind": "job" },
    jobAffinity: preferring("jobs"),
    commonLabels: { "example.org/cost-center": "4711" },
    helperResources: { limits: { cpu: "500m" } },
    resources: { limits: { cpu: "2" } },
    podSecurity: "platform",
    pod: {
        // What the platform would inject.
        securityContext: { runAsUser: PLATFORM_UID, fsGroup: PLATFORM_UID, supplementalGroups: [4000] },
        terminationGracePeriodSeconds: 200,
        hostAliases: [{ ip: "192.0.2.1", hostnames: ["license.example.org"] }],
        volumes: [{ name: "scratch", emptyDir: { sizeLimit: "16Mi" } }],
        containers: [
            {
                name: "etcd",
                env: [{ name: "GOMEMLIMIT", value: "900MiB" }],
                volumeMounts: [{ name: "scratch", mountPath: "/scratch" }],
            },
        ],
    },
    preflightChecks: true,
    serviceAnnotations: { "example.org/balancer": "internal" },
} satisfies EtcdClusterArgs;
