// Valid and invalid values for pod scheduling, metadata and overrides.
import type { Cases } from "./cases";

/** Lets a user's container pass the "restricted" Pod Security level. */
const CONFINED = { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } };

const OWN_LABELS = {
    good: [{}, { "sidecar.istio.io/inject": "true" }],
    type: ["a", 1, null, ["a"], { a: 1 }],
    range: [{ "": "a" }, { a: "b-" }, { app: "other" }, { "k8s-app": "other" }],
};
const OWN_ANNOTATIONS = {
    good: [{}, { "linkerd.io/inject": "enabled" }],
    type: ["a", 1, null, ["a"], { a: 1 }],
    range: [{ "": "a" }, { "etcd-cluster/ca": "x" }],
};
const OWN_AFFINITY = {
    good: [{}, { nodeAffinity: {} }],
    type: ["hard", 1, null, ["a"], { nodeAffinity: "a" }],
    range: [{ antiAffinity: {} }],
};

export const PODS = {
    memberLabels: OWN_LABELS,
    memberAnnotations: OWN_ANNOTATIONS,
    memberAffinity: OWN_AFFINITY,
    jobLabels: OWN_LABELS,
    jobAnnotations: OWN_ANNOTATIONS,
    jobAffinity: OWN_AFFINITY,
    imagePullSecrets: {
        good: [[], ["registry"], ["a.b", "1"]],
        type: ["registry", 1, null, {}, [1], [{ name: "a" }]],
        range: [[""], ["A"], ["a_b"], Array.from({ length: 17 }, () => "a")],
        carry: (text) => [text, [text]],
    },
    tolerations: {
        good: [
            [],
            [{ key: "dedicated", operator: "Equal", value: "etcd", effect: "NoSchedule" }],
            [{ operator: "Exists", effect: undefined }],
            [{ key: "node.kubernetes.io/unreachable", operator: "Exists", effect: "NoExecute", tolerationSeconds: 30 }],
        ],
        type: ["a", 1, null, {}, ["a"], [null], [{ key: 1 }], [{ key: "a", tolerationSeconds: "30" }]],
        range: [
            [{ key: "a", operator: "In" }],
            [{ key: "a", effect: "Never" }],
            [{ key: "a", operator: "Exists", value: "b" }],
            [{ operator: "Equal" }],
            [{}],
            [{ key: "a", seconds: 1 }],
            [{ key: "a", tolerationSeconds: 3 }],
        ],
        carry: (text) => [text, [text], [{ key: text }], [{ key: "a", value: text }], [{ [text]: "a" }]],
    },
    nodeSelector: {
        good: [{}, { "kubernetes.io/arch": "amd64" }],
        type: ["a", 1, null, ["a"], { a: 1 }],
        range: [{ "": "a" }, { a: "b-" }],
        carry: (text) => [text, { a: text }, { [text]: "a" }],
    },
    priorityClassName: {
        good: ["system-cluster-critical", "system-node-critical"],
        type: [1, null, {}],
        range: ["", "A", "a_b", "x".repeat(254)],
    },
    topologySpread: { good: ["soft", "hard", "none"], type: [true, null, {}], range: ["", "Hard", "zone"] },
    podLabels: {
        good: [{}, { team: "db", "example.org/cost": "7" }, { "sidecar.istio.io/inject": "true" }],
        type: ["a", 1, null, ["a"], { a: 1 }],
        range: [{ "": "a" }, { a: "b-" }, { app: "other" }, { "k8s-app": "other" }, { "apps.kubernetes.io/a": "b" }],
        carry: (text) => [text, { a: text }, { [text]: "a" }],
    },
    podAnnotations: {
        good: [{}, { "linkerd.io/inject": "enabled" }, { a: "" }, { a: '{"b": 1}' }, { a: "b:\r\n\t- 1\n" }],
        type: ["a", 1, null, ["a"], { a: 1 }],
        range: [{ "": "a" }, { "a b": "c" }, { "etcd-cluster/ca": "x" }, { a: "x".repeat(16_385) }],
        carry: (text) => [text, { [text]: "a" }, { a: `\u0000${text}` }],
    },
    commonLabels: {
        good: [{}, { "app.kubernetes.io/part-of": "shop", owner: "team-a" }],
        type: ["a", 1, null, ["a"], { a: 1 }],
        range: [{ "": "a" }, { a: "b-" }, { app: "other" }, { "k8s-app": "other" }],
        carry: (text) => [text, { a: text }, { [text]: "a" }],
    },
    commonAnnotations: {
        good: [{}, { "example.org/owner": "Team A <a@example.org>" }],
        type: ["a", 1, null, ["a"], { a: 1 }],
        range: [{ "": "a" }, { "pulumi.com/skipAwait": "true" }, { "etcd-cluster/owner": "x" }],
        carry: (text) => [text, { [text]: "a" }, { a: `\u0000${text}` }],
    },
    helperResources: {
        good: [{}, { limits: { cpu: "500m" } }, { requests: { memory: "1Gi" } }],
        type: ["4", 4, null, ["cpu"], { requests: "4" }, { limits: { cpu: 1 } }],
        range: [
            { requests: { gpu: "1" } },
            { limits: { memory: "8" } },
            { limit: {} },
            { requests: { cpu: "2" }, limits: { cpu: "1" } },
        ],
        carry: (text) => [text, { [text]: {} }, { limits: { cpu: `1${text}` } }],
    },
    preflightChecks: { good: [true, false], type: ["true", 1, null, {}], range: [""] },
    podSecurity: { good: ["fixed", "platform"], type: [true, 65532, null, {}], range: ["", "openshift", "Platform"] },
    pod: {
        good: [
            {},
            { hostAliases: [{ ip: "10.0.0.1", hostnames: ["a"] }], terminationGracePeriodSeconds: 600 },
            {
                volumes: [{ name: "scratch", emptyDir: {} }],
                containers: [
                    {
                        name: "backup",
                        image: "backup:1",
                        volumeMounts: [{ name: "scratch", mountPath: "/data" }],
                        securityContext: CONFINED,
                    },
                ],
            },
            { containers: [{ name: "etcd", env: [{ name: "GOMEMLIMIT", value: "3GiB" }] }] },
            {
                initContainers: [
                    { name: "toolbox", securityContext: { runAsUser: 1 } },
                    { name: "mine", image: "a:1", securityContext: CONFINED },
                ],
            },
            { volumes: [{ name: "extra", emptyDir: {} }], securityContext: { runAsUser: 1 } },
            { containers: undefined, runtimeClassName: undefined, securityContext: { runAsUser: undefined } },
        ],
        type: ["a", 1, null, ["a"], { containers: {} }, { containers: ["a"] }, { volumes: [null] }],
        range: [
            { container: [] },
            { containers: [{ image: "a" }] },
            { containers: [{ name: "A" }] },
            { containers: [{ name: "a" }, { name: "a" }] },
            { hostNetwork: true },
            { serviceAccountName: "mine" },
            { terminationGracePeriodSeconds: 179 },
            { containers: [{ name: "etcd", command: ["sh"] }] },
            { containers: [{ name: "etcd", env: [{ name: "ETCD_NAME", value: "a" }] }] },
            { containers: [{ name: "etcd", volumeMounts: [{ name: "extra", mountPath: "/state/mine" }] }] },
            { containers: [{ name: "toolbox" }] },
            { containers: [{ name: "mine", ports: [{ containerPort: 2380 }] }] },
            { containers: [{ name: "mine", volumeMounts: [{ name: "datadir", mountPath: "/data" }] }] },
            { volumes: [{ name: "state", emptyDir: {} }] },
            { affinity: null },
        ],
        carry: (text) => [text, { [text]: 1 }, { volumes: [{ name: text }] }],
    },
} satisfies Record<string, Cases>;
