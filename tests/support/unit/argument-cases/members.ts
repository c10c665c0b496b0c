// Valid and invalid values for the members, their images and etcd flags.
import type { Cases } from "./cases";

export const MEMBERS = {
    replicas: { good: [1, 3, 9], type: ["three", "3", null, true, [3], {}], range: [0, 10, -1, 2.5, NaN, Infinity] },
    name: {
        good: ["etcd", "a", "a-1", "x".repeat(52)],
        type: [1, null, ["etcd"], {}],
        range: ["", "Etcd", "-a", "a-", "a.b", "1a", "x".repeat(53)],
    },
    namespace: {
        good: ["default", "a-b", "1", "x".repeat(63)],
        type: [1, null, ["default"]],
        range: ["", "Default", "a_b", "x".repeat(64)],
    },
    version: {
        good: ["3.6.16", "v3.5.33", "3.7.1"],
        together: ["3.4.42", "3.5.32", "v3.6.13"],
        type: [3.6, null, ["3.6.16"]],
        range: ["3.3.27", "3.6.11", "3.8.0", "3.6", "latest", "", "3.6.16-rc.1"],
    },
    allowVulnerableVersion: { good: [false, true], type: ["true", 1, null], range: [""] },
    allowDowngrade: { good: [false, true], type: ["true", 1, null], range: [""] },
    enableV2: { good: [false], type: ["true", 1, null], range: [""] },
    image: {
        good: [
            "gcr.io/etcd-development/etcd:v3.6.16",
            "localhost:5000/etcd:3.5.40",
            `etcd:v3.6.16@sha256:${"a".repeat(64)}`,
        ],
        type: [3, null, {}],
        range: ["", "etcd:latest", "etcd", "etcd:v3.3.1", "UPPER:v3.6.16", `etcd:v3.6.16@sha256:${"a".repeat(63)}`],
        carry: (text) => [text, `etcd:v3.6.16 ${text}`, `etcd:v3.6.16@${text}`],
    },
    toolboxImage: {
        good: ["busybox:1.37.0-musl", "docker.io/library/busybox"],
        type: [1, null],
        range: ["", "busybox:", "/busybox", `busybox@sha256:${"g".repeat(64)}`],
        carry: (text) => [text, `busybox:1 ${text}`, `busybox:1@${text}`],
    },
    kubectlImage: {
        good: ["registry.k8s.io/kubectl:v1.34.4"],
        type: [1, null],
        range: ["", "kubectl:", `kubectl:${"x".repeat(129)}`],
        carry: (text) => [text, `kubectl:1 ${text}`, `kubectl:1@${text}`],
    },
    imagePullPolicy: {
        good: ["Always", "IfNotPresent", "Never"],
        type: [true, null],
        range: ["always", "", "Sometimes"],
    },
    imageRegistry: {
        good: ["registry.example.org", "registry.example.org:5000/mirror", "localhost:5000", "a/b"],
        type: [1, null, {}],
        range: ["", "https://a", "a/", "/a", "a:tag", "a.b/c:1.2", `a@sha256:${"a".repeat(64)}`, "A.b/C"],
        carry: (text) => [text, `registry/${text}`],
    },
    etcdFlags: {
        good: [
            {},
            { "heartbeat-interval": "500", "election-timeout": "5000" },
            { "snapshot-count": "50000", "max-request-bytes": "3145728", "max-txn-ops": "512", "log-level": "warn" },
            { "feature-gates": "InitialCorruptCheck=true,CompactHashCheck=true", "corrupt-check-time": "1h" },
            { "experimental-corrupt-check-time": "1h30m", metrics: "extensive", "tls-min-version": "TLS1.3" },
        ],
        type: ["a=b", 1, null, ["a"], { "snapshot-count": 1 }, { "snapshot-count": null }],
        range: [
            { "no-such-flag": "1" },
            { "data-dir": "/a" },
            { "initial-cluster": "a=b" },
            { "quota-backend-bytes": "1" },
            { "heartbeat-interval": "0" },
            { "heartbeat-interval": "250" },
            { "election-timeout": "499" },
            { "election-timeout": "50000" },
            { "max-txn-ops": "1e3" },
            { "enable-pprof": "yes" },
            { "log-level": "trace" },
            { "corrupt-check-time": "1 h" },
            { "backend-batch-interval": "1" },
            { "tls-min-version": "TLS1.3", "tls-max-version": "TLS1.2" },
            { "feature-gates": "a" },
        ],
        carry: (text) => [
            text,
            { [text]: "1" },
            { "log-level": text },
            { cors: `a ${text}` },
            { "distributed-tracing-service-name": ` ${text}` },
        ],
    },
    initialClusterSize: { good: [1, 3, 9], type: ["1", null, true], range: [0, 10, 1.5, -1] },
    resources: {
        good: [
            {},
            { requests: { cpu: "4", memory: "4Gi" } },
            { requests: { cpu: "1" }, limits: { cpu: "1", memory: "128Mi" } },
            { limits: { cpu: "50m" } },
        ],
        type: ["4", 4, null, ["cpu"], { requests: "4" }, { limits: { cpu: 1 } }, { limits: null }],
        range: [
            { requests: { cpu: "fast" } },
            { requests: { gpu: "1" } },
            { limit: {} },
            { requests: { cpu: "0" } },
            { limits: { cpu: "-1" } },
            // A forgotten unit: eight bytes.
            { limits: { memory: "8" } },
            { limits: { memory: "127Mi" } },
        ],
        carry: (text) => [text, { [text]: {} }, { requests: { [text]: "1" } }, { limits: { cpu: `1${text}` } }],
    },
    affinity: { good: ["soft", "hard", "none"], type: [true, null, {}], range: ["", "Hard"] },
} satisfies Record<string, Cases>;
