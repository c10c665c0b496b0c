// The baseline of `npm run bench -- commands`: the same etcd with TLS as a plain StatefulSet, without scripts, auth or guards.
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import * as tls from "@pulumi/tls";

const config = new pulumi.Config();
const namespace = config.require("namespace");
const replicas = config.getNumber("replicas") ?? 3;
const metadata = { name: "plain", namespace };
const labels = { app: "plain" };
const domain = `plain.${namespace}.svc.cluster.local`;

const ecdsa = { algorithm: "ECDSA", ecdsaCurve: "P256" };
const [caKey, key] = ["ca", "members"].map((name) => new tls.PrivateKey(name, ecdsa).privateKeyPem);
const ca = new tls.SelfSignedCert("ca", {
    privateKeyPem: caKey!,
    subject: { commonName: "ca" },
    isCaCertificate: true,
    allowedUses: ["cert_signing"],
    validityPeriodHours: 24,
});
const request = new tls.CertRequest("members", {
    privateKeyPem: key!,
    subject: { commonName: "plain" },
    dnsNames: [domain, `*.${domain}`],
    ipAddresses: ["127.0.0.1"],
});
const certificate = new tls.LocallySignedCert("members", {
    certRequestPem: request.certRequestPem,
    caCertPem: ca.certPem,
    caPrivateKeyPem: caKey!,
    allowedUses: ["digital_signature", "server_auth", "client_auth"],
    validityPeriodHours: 24,
});
const secret = new k8s.core.v1.Secret("tls", {
    metadata,
    stringData: { "ca.crt": ca.certPem, "tls.crt": certificate.certPem, "tls.key": key! },
});

// Kept outside the pod template, so that scaling restarts no member.
const peers = Array.from({ length: replicas }, (_, n) => `plain-${n}=https://plain-${n}.${domain}:2380`);
const members = new k8s.core.v1.ConfigMap("members", {
    metadata,
    data: { ETCD_INITIAL_CLUSTER: peers.join(), ETCD_INITIAL_CLUSTER_STATE: replicas === 3 ? "new" : "existing" },
});

const service = new k8s.core.v1.Service("plain", {
    metadata,
    spec: { clusterIP: "None", publishNotReadyAddresses: true, selector: labels },
});

const flags = {
    name: "$(POD_NAME)",
    "data-dir": "/data/etcd",
    "listen-client-urls": "https://0.0.0.0:2379",
    "listen-peer-urls": "https://0.0.0.0:2380",
    "listen-metrics-urls": "http://0.0.0.0:2381",
    "advertise-client-urls": `https://$(POD_NAME).${domain}:2379`,
    "initial-advertise-peer-urls": `https://$(POD_NAME).${domain}:2380`,
    "cert-file": "/tls/tls.crt",
    "key-file": "/tls/tls.key",
    "peer-cert-file": "/tls/tls.crt",
    "peer-key-file": "/tls/tls.key",
    "peer-trusted-ca-file": "/tls/ca.crt",
    "auto-compaction-retention": config.get("autoCompaction") ?? "1h",
};

const etcd = {
    name: "etcd",
    image: config.require("image"),
    command: ["etcd", ...Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`)],
    env: [{ name: "POD_NAME", valueFrom: { fieldRef: { fieldPath: "metadata.name" } } }],
    envFrom: [{ configMapRef: { name: metadata.name } }],
    resources: { requests: { cpu: "100m", memory: "256Mi" }, limits: { memory: "1Gi" } },
    readinessProbe: { httpGet: { path: "/readyz", port: 2381 }, periodSeconds: 1 },
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } },
    volumeMounts: ["data", "tls"].map((name) => ({ name, mountPath: `/${name}` })),
};

new k8s.apps.v1.StatefulSet(
    "plain",
    {
        metadata,
        spec: {
            replicas,
            serviceName: metadata.name,
            podManagementPolicy: "Parallel",
            selector: { matchLabels: labels },
            template: {
                metadata: { labels },
                spec: {
                    securityContext: {
                        runAsNonRoot: true,
                        runAsUser: 65532,
                        fsGroup: 65532,
                        seccompProfile: { type: "RuntimeDefault" },
                    },
                    containers: [etcd],
                    volumes: [{ name: "tls", secret: { secretName: metadata.name } }],
                },
            },
            volumeClaimTemplates: [
                {
                    metadata: { name: "data" },
                    spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
                },
            ],
        },
    },
    { dependsOn: [secret, members, service] },
);
