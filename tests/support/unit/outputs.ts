// Turns parts of plain arguments into Outputs, and has arguments that together use every setting that accepts one.
import { EACH_SETTING } from "../../../components/etcd-cluster/settings/topics";
import type { PlainArgs } from "../../../components/etcd-cluster/settings/values/setting";
import { examplesOf } from "../../../tools/codegen/settings/examples";
import { ALL_POD_SETTINGS } from "./all-pod-settings";
import { CONFIGURATIONS, ROLLBACK } from "./configurations";

/** The paths that refuse an Output, with the reasons. `*` stands for any field or item. */
export const PLAIN_PATHS: [path: string, reason: string][] = EACH_SETTING.flatMap(([key, { plain, layout }]) =>
    plain === undefined ? Object.entries(layout?.plain ?? {}) : [[key, plain] as [string, string]],
);

function acceptsOutput(path: string[]): boolean {
    const matches = (steps: string[]) =>
        steps.length === path.length && steps.every((step, index) => step === "*" || step === path[index]);
    const isPlain = EACH_SETTING.some(([key, { plain }]) => key === path[0] && plain !== undefined);
    return !isPlain && !PLAIN_PATHS.some(([pattern]) => matches(pattern.split(".")));
}

export type Wrap = (value: unknown, path: string[]) => unknown;

/** Calls `wrap` on every value that may be an Output, the innermost first, and puts the result in its place. */
export function wrapped<T extends object>(args: T, wrap: Wrap): T {
    const visit = (value: unknown, path: string[]): unknown => {
        const inner = Array.isArray(value)
            ? value.map((item, index) => visit(item, [...path, String(index)]))
            : typeof value === "object" && value !== null
              ? Object.fromEntries(Object.entries(value).map(([key, part]) => [key, visit(part, [...path, key])]))
              : value;
        return value !== undefined && path.length > 0 && acceptsOutput(path) ? wrap(inner, path) : inner;
    };
    return visit(args, []) as T;
}

/** Free text contains this word, and no such text contains another. A test can therefore trace each of them. */
export const MARK = "hush";

export const FULL_ARGUMENTS = {
    generated: {
        ...CONFIGURATIONS.everything,
        ...ALL_POD_SETTINGS,
        ...ROLLBACK,
        namespace: "hush-namespace",
        initialClusterSize: 1,
        version: "3.6.18",
        imageRegistry: "hush-registry.example",
        imagePullPolicy: "Always",
        imagePullSecrets: ["hush-pull"],
        priorityClassName: "hush-priority",
        podAnnotations: { note: "hush-note" },
        commonLabels: { owner: "hush-owner" },
        commonAnnotations: { contact: "hush-contact" },
        affinity: "hard",
        storageClass: "hush-class",
        storageSelector: { disk: "hush-disk" },
        quotaBackendBytes: "2Gi",
        autoCompaction: "2h",
        maxRequestSize: "64Ki",
        clientServiceType: "LoadBalancer",
        nodePort: 30379,
        serviceAnnotations: { balancer: "hush-balancer" },
        loadBalancerClass: "hush-lb",
        loadBalancerSourceRanges: ["192.0.2.0/24"],
        memberServices: { type: "LoadBalancer", host: "etcd-%d.example.org", annotations: { a: "hush-member" } },
        apiServerCidrs: ["192.0.2.10/32"],
        externalHost: "hush-host.example",
        clusterDomain: "hush-domain.example",
        tlsExtraNames: ["hush-extra.example", "192.0.2.7"],
        tlsLifetime: "1000h",
        restartTrigger: "hush-restart",
        pvcLabels: { team: "hush-team" },
        pvcAnnotations: { note: "hush-claim" },
        deletePvcsOnDestroy: true,
        authTokenType: "jwt",
        authTokenTtl: "10m",
        rootPassword: "hush-password",
        previousRootPassword: "hush-previous",
        initialClusterToken: "hush-token",
        clients: {
            orders: { access: [{ prefix: "/hush-orders/" }, { key: "a", rights: "read" }], generations: [2, 1] },
            admin: { admin: true, login: "certificate", namespace: "hush-ops" },
        },
        backup: {
            schedule: "@daily",
            timeZone: "Europe/Berlin",
            beforeChange: "try",
            recoveryWindow: "7d",
            verifyInterval: "5m",
            nodeImage: "hush-node.example/node:22",
            keep: { last: 3 },
            encryptionKeySecret: "hush-encryption",
            serviceAccountAnnotations: { role: "hush-role" },
            s3: { bucket: "hush-bucket", region: "eu-west-1", encryption: "aws:kms", kmsKey: "hush-kms" },
        },
        monitoring: {
            enabled: true,
            labels: { release: "hush-release" },
            interval: "1m",
            alertLabels: { team: "hush-route" },
            disabledAlerts: ["EtcdSlowPeers"],
            documents: "https://hush-docs.example",
        },
        monitoringNamespace: "hush-monitoring",
    },
    "cert-manager": {
        tls: "cert-manager",
        tlsIssuer: "ClusterIssuer/hush-issuer",
        tlsKeyAlgorithm: "RSA-2048",
        clients: {
            orders: {
                admin: true,
                namespace: "hush-shop",
                labels: { a: "hush-label" },
                annotations: { a: "hush-text" },
            },
            patroni: { admin: true, login: "gateway" },
        },
        clientNamespaces: ["hush-applications"],
        clientCidrs: ["198.51.100.0/24"],
        rootPasswordSecret: "hush-root",
        rootPasswordSecretKey: "hush-key",
        image: "hush-image.example/etcd:v3.6.18",
        toolboxImage: "hush-toolbox.example/busybox:1",
        kubectlImage: "hush-kubectl.example/kubectl:1",
        recoverFrom: 0,
        recoverSnapshot: "backup:latest",
        backup: {
            schedule: "@hourly",
            serviceAccountName: "hush-account",
            azure: { account: "hushstorage", container: "hush-container" },
        },
    },
    secret: {
        tls: "secret",
        tlsSecret: "hush-certificates",
        auth: false,
        confirmKeptVolumes: "0-0b2c6f1e",
        confirmEmptyCluster: "0b2c6f1e-8d3a-4c57-9e41-7a5d2f90c3b8",
        clientServiceType: "NodePort",
        backup: { schedule: "@daily", volume: "hush-volume", ephemeralStorage: "2Gi" },
    },
    adopt: { ...CONFIGURATIONS.adopt, allowVulnerableVersion: true },
    join: {
        ...CONFIGURATIONS.join,
        joinExisting: ["http://hush-old.example:2379"],
        backup: { schedule: "@daily", gcs: { bucket: "hush-bucket", secret: "hush-keys" } },
    },
} satisfies Record<string, PlainArgs>;

const USED = new Set(Object.values(FULL_ARGUMENTS).flatMap(Object.keys));

/** For each other setting that accepts an Output, arguments with its first example. */
export const EXAMPLE_ARGUMENTS = EACH_SETTING.filter(([key, { plain }]) => plain === undefined && !USED.has(key)).map(
    ([key, setting]): [string, PlainArgs] => [key, { ...setting.needs, [key]: examplesOf(setting)[0] }],
);
