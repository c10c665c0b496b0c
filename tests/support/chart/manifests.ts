// Objects that behave like those of the Bitnami chart: its names, variables, two advertised URLs, JWTs, password file, probes and hook.
import { generateKeyPairSync } from "crypto";

import type { V1Container, V1PodSpec, V1StatefulSet } from "@kubernetes/client-node";

import { chartImage } from "../../../tools/dev-cluster/kubernetes/images";
import type { CertificateFiles } from "../shell/tls";

export const NAME = "shop-etcd";
export const ROOT_PASSWORD = "pass word$of'the-chart";

export interface Values {
    version: string;
    replicas: number;
    auth: boolean;
    certificates?: CertificateFiles;
    /** As in releases before 11, which remove a member when its container stops. */
    hasPreStop?: boolean;
    hasLivenessProbe?: boolean;
    variables?: Record<string, string>;
    storage?: string;
    /** These replace fields of the etcd container and of the pod. */
    container?: Partial<V1Container>;
    pod?: Partial<V1PodSpec>;
}

/** Prepares a shell in the pod for etcdctl. */
export const LOGIN = `export ETCDCTL_ENDPOINTS="\${ETCD_ADVERTISE_CLIENT_URLS%,*}" ETCDCTL_DIAL_TIMEOUT=10s
[ -z "$ETCD_ROOT_PASSWORD_FILE" ] || export ETCDCTL_USER=root ETCDCTL_PASSWORD="$(cat "$ETCD_ROOT_PASSWORD_FILE")"
[ -z "$ETCD_CERT_FILE" ] || export ETCDCTL_CACERT=/secrets/ca.crt ETCDCTL_CERT="$ETCD_CERT_FILE" ETCDCTL_KEY="$ETCD_KEY_FILE"
`;

const script = (text: string) => ({ exec: { command: ["sh", "-c", LOGIN + text] } });
const HEALTH_CHECK = script("etcdctl endpoint health");
const REMOVE_SELF = script('etcdctl member remove "$(etcdctl member list | grep ", $ETCD_NAME, " | cut -d , -f 1)"');

function container(namespace: string, values: Values) {
    const { version, replicas, auth, certificates, hasPreStop, hasLivenessProbe = true, variables } = values;
    const domain = `${namespace}.svc.cluster.local`;
    const scheme = certificates ? "https" : "http";
    const peerUrl = (pod: string) => `http://${pod}.${NAME}-headless.${domain}:2380`;
    const pods = Array.from({ length: replicas }, (_, ordinal) => `${NAME}-${ordinal}`);
    const environment = {
        ETCD_ON_K8S: "yes",
        ETCD_DATA_DIR: "/bitnami/etcd/data",
        ETCD_AUTH_TOKEN: "jwt,priv-key=/secrets/jwt.pem,sign-method=RS256,ttl=10m",
        ETCD_ADVERTISE_CLIENT_URLS: `${scheme}://$(ETCD_NAME).${NAME}-headless.${domain}:2379,${scheme}://${NAME}.${domain}:2379`,
        ETCD_LISTEN_CLIENT_URLS: `${scheme}://0.0.0.0:2379`,
        ETCD_INITIAL_ADVERTISE_PEER_URLS: peerUrl("$(ETCD_NAME)"),
        ETCD_LISTEN_PEER_URLS: "http://0.0.0.0:2380",
        ETCD_INITIAL_CLUSTER: pods.map((pod) => `${pod}=${peerUrl(pod)}`).join(),
        ...(auth && { ETCD_ROOT_PASSWORD_FILE: "/secrets/password" }),
        ...(certificates && { ETCD_CERT_FILE: "/secrets/tls.crt", ETCD_KEY_FILE: "/secrets/tls.key" }),
        ...variables,
    };
    const liveness = certificates ? HEALTH_CHECK : { httpGet: { path: "/livez", port: 2379 } };
    const thresholds = { timeoutSeconds: 5, failureThreshold: 5 };
    return {
        name: "etcd",
        image: chartImage(version).name,
        command: ["etcd"],
        env: [
            { name: "ETCD_NAME", valueFrom: { fieldRef: { fieldPath: "metadata.name" } } },
            ...Object.entries(environment).map(([name, value]) => ({ name, value })),
        ],
        readinessProbe: { ...HEALTH_CHECK, ...thresholds, periodSeconds: 10 },
        livenessProbe: hasLivenessProbe ? { ...liveness, ...thresholds, periodSeconds: 30 } : undefined,
        lifecycle: hasPreStop ? { preStop: REMOVE_SELF } : undefined,
        resources: { requests: { cpu: "100m" }, limits: { cpu: "375m" } },
        securityContext: { runAsUser: 1001, readOnlyRootFilesystem: true },
        volumeMounts: [
            { name: "secrets", mountPath: "/secrets" },
            { name: "data", mountPath: "/bitnami/etcd" },
        ],
        ...values.container,
    };
}

const labels = { "app.kubernetes.io/name": "etcd" };

export function statefulSet(namespace: string, values: Values): V1StatefulSet {
    const pod = {
        containers: [container(namespace, values)],
        securityContext: { fsGroup: 1001 },
        volumes: [{ name: "secrets", secret: { secretName: NAME } }],
        ...values.pod,
    };
    const claim = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: values.storage ?? "8Gi" } } };
    return {
        apiVersion: "apps/v1",
        kind: "StatefulSet",
        metadata: { name: NAME, namespace },
        spec: {
            replicas: values.replicas,
            serviceName: `${NAME}-headless`,
            podManagementPolicy: "Parallel",
            selector: { matchLabels: labels },
            template: { metadata: { labels }, spec: pod },
            volumeClaimTemplates: [{ metadata: { name: "data" }, spec: claim }],
        },
    };
}

export function manifests(namespace: string, values: Values): object[] {
    const service = (name: string, spec: object = {}) => ({
        apiVersion: "v1",
        kind: "Service",
        metadata: { name },
        spec: { selector: labels, ports: [{ name: "client", port: 2379 }], ...spec },
    });
    const jwtKey = generateKeyPairSync("rsa", { modulusLength: 4096 }).privateKey.export({
        type: "pkcs1",
        format: "pem",
    });
    const stringData = { password: ROOT_PASSWORD, "jwt.pem": jwtKey, ...values.certificates };
    return [
        { apiVersion: "v1", kind: "Secret", metadata: { name: NAME }, stringData },
        service(NAME),
        service(`${NAME}-headless`, { clusterIP: "None", publishNotReadyAddresses: true }),
        statefulSet(namespace, values),
    ];
}
