// Valid and invalid values for networking, migration and monitoring.
import type { Cases } from "./cases";

export const NETWORK = {
    clientServiceType: {
        good: ["ClusterIP", "NodePort"],
        together: ["LoadBalancer"],
        type: [1, null],
        range: ["clusterip", "ExternalName", ""],
    },
    nodePort: {
        good: [],
        together: [30000, 32767],
        type: ["30000", null, true],
        range: [29999, 32768, 0, -1, 30000.5],
    },
    serviceAnnotations: {
        good: [{}, { "service.beta.kubernetes.io/aws-load-balancer-scheme": "internal" }],
        type: ["a", 1, null, ["a"], { a: 1 }],
        range: [{ "": "a" }, { "a b": "c" }, { "etcd-cluster/a": "x" }],
        carry: (text) => [text, { [text]: "a" }, { a: `\u0000${text}` }],
    },
    loadBalancerSourceRanges: {
        good: [[]],
        together: [["10.0.0.0/8", "0.0.0.0/0"], ["2001:db8::/32"]],
        type: ["10.0.0.0/8", 1, null, {}, [1]],
        range: [["10.0.0.0"], ["10.0.0.0/33"], ["a/8"], ["10.0.0.0/08"], ["::/129"]],
        carry: (text) => [text, [text], [`10.0.0.0/8${text}`]],
    },
    loadBalancerClass: {
        good: [],
        together: ["service.k8s.aws/nlb", "internal"],
        type: [1, null, {}],
        range: ["", "a/b/c", "-a"],
        carry: (text) => [text, `a/${text}`],
    },
    memberServices: {
        good: [{ type: "ClusterIP" }, { type: "NodePort", host: "n.example.org" }],
        together: [
            { type: "LoadBalancer", host: "etcd-%d.example.org", annotations: { "a.io/name": "etcd-%d.example.org" } },
            { type: "NodePort", host: "2001:db8::%d" },
        ],
        type: [1, null, "NodePort", ["a"], {}, { type: 1 }, { type: "NodePort", annotations: "a" }],
        range: [
            { host: "a.example" },
            { type: "ExternalName" },
            { type: "NodePort", port: 30000 },
            { type: "LoadBalancer", host: "a.example" },
            ...["", "%s.example", "a/%d", "a:1"].map((host) => ({ type: "NodePort", host })),
            { type: "ClusterIP", annotations: { "a b": "" } },
        ],
        carry: (text) => [text, { type: text }, { type: "NodePort", host: text }],
    },
    clientNamespaces: {
        good: [[], ["apps"], ["a", "1", "x".repeat(63)]],
        type: ["apps", 1, null, {}, [1], [null], [["apps"]]],
        range: [[""], ["apps", "Apps"], ["a.b"], ["x".repeat(64)], Array.from({ length: 33 }, () => "a")],
        carry: (text) => [text, [text], ["apps", text]],
    },
    clientCidrs: {
        good: [[], ["10.0.0.0/16", "2001:db8::/64"]],
        type: ["10.0.0.0/16", 1, null, {}, [1]],
        range: [[""], ["10.0.0.1"], ["10.0.0.0/33"]],
    },
    monitoringNamespace: {
        good: ["monitoring", "1"],
        type: [1, null, ["monitoring"]],
        range: ["", "Monitoring", "a.b", "x".repeat(64)],
    },
    stableAddresses: { good: [true, false], type: ["true", 1, null], range: [""] },
    egress: { good: ["open", "restricted"], type: [true, null, ["open"]], range: ["", "closed", "Open"] },
    apiServerCidrs: {
        good: [[]],
        together: [["192.0.2.10/32"], ["10.0.0.0/8", "2001:db8::/32"]],
        type: ["10.0.0.0/8", 1, null, {}, [1]],
        range: [["10.0.0.0"], ["10.0.0.0/33"], ["api.example.org/32"], Array.from({ length: 65 }, () => "10.0.0.0/8")],
        carry: (text) => [text, [text], [`10.0.0.0/8${text}`]],
    },
    externalHost: {
        good: ["etcd.example.org", "Node1", "10.0.0.1", "2001:db8::1", "[2001:db8::1]"],
        type: [1, null],
        range: [
            "",
            "http://a",
            "a/b",
            "a:1",
            "10.0.0.256",
            "2001:db8:::1",
            "[10.0.0.1]",
            "[]",
            `${"x".repeat(64)}.org`,
        ],
    },
    clusterDomain: {
        good: ["cluster.local", "k8s"],
        type: [1, null, ["cluster.local"]],
        range: ["", ".local", "a..b", "local.", "Cluster.local", "x".repeat(64), "a.".repeat(127) + "a"],
    },
    adopt: { good: [false], together: [true], type: ["true", 1, null], range: [""] },
    joinExisting: {
        good: [[]],
        together: [["http://etcd-0.etcd-headless.old.svc.cluster.local:2379", "http://10.0.0.1:2379"]],
        type: ["http://a:2379", 1, null, {}, [1]],
        range: [["https://a:2379"], ["http://a"], ["a:2379"], ["http://a:2379/"], ["http://a:65536"], ["http://a:0"]],
        carry: (text) => [text, [text], [`http://${text}:2379`], [`http://a:2379${text}`]],
    },
    monitoring: {
        good: [{ enabled: false }],
        together: [
            { enabled: true },
            { enabled: true, labels: { release: "prometheus" }, documents: "https://git.example.org/etcd/blob/main" },
        ],
        type: [1, null, true, "true", ["a"], {}, { enabled: 1 }, { enabled: true, labels: "a" }],
        range: [
            { labels: { release: "prometheus" } },
            { enabled: "yes" },
            { enabled: true, dashboard: true },
            { enabled: true, labels: { release: "a b" } },
            ...["git.example.org", "ftp://a", "https://", "https://a b"].map((documents) => ({
                enabled: true,
                documents,
            })),
        ],
        carry: (text) => [
            text,
            { enabled: text },
            { enabled: true, labels: { release: text } },
            { enabled: true, documents: text },
        ],
    },
} satisfies Record<string, Cases>;
