import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { jwtKeyName, PVC_TEMPLATE, tlsName } from "../../names";
import { input, type Options } from "../../settings/options";
import { certificateSources } from "../../settings/options/tls-sources";
import { scriptsVolume, type Scripts } from "../shared/scripts";
import { rootPasswordSecretName } from "../shared/secret";

/** Only the pod's group can read the files. */
export const SECRET_MODE = 0o440;

/** Several times the size of all tools, because an eviction for exceeding it would ignore the disruption budget. */
const TOOLBOX_LIMIT = "2Gi";

type Mounts = k8s.types.input.core.v1.VolumeMount[];

/** Where the scripts find certificates. */
export const TLS_DIR = "/secrets/tls";
export const OTHER_TLS_DIR = "/secrets/other-tls";

/** One mount for each of `certificateSources`. */
const TLS_MOUNTS: Mounts = [
    { name: "tls", mountPath: TLS_DIR, readOnly: true },
    { name: "other-tls", mountPath: OTHER_TLS_DIR, readOnly: true },
];

export const tlsSecretOf = (source: Options): pulumi.Input<string> =>
    input(source, "tlsSecret") ?? tlsName(source.name, source.tlsCaGenerations);

/** The mounts of every container that runs a script. */
export const scriptMounts: Mounts = [
    { name: "toolbox", mountPath: "/toolbox", readOnly: true },
    { name: "state", mountPath: "/state" },
    { name: "toolbox", mountPath: "/scripts", subPath: "scripts", readOnly: true },
];

/** The mounts of a container that logs in to etcd as root. */
export const rootLoginMounts = (options: Options): Mounts => [
    ...scriptMounts,
    { name: "root-password", mountPath: "/secrets/root-password", readOnly: true },
    ...TLS_MOUNTS.slice(0, certificateSources(options).length),
];

export const DATA = { name: PVC_TEMPLATE, mountPath: "/var/run/etcd" };

/** The key that signs JWTs; see ../credentials/secrets.ts. */
export const JWT_KEY_FILE = "/secrets/jwt-key/jwt-key";

export const etcdMounts = (options: Options): Mounts => [
    DATA,
    ...rootLoginMounts(options),
    { name: "jwt-key", mountPath: "/secrets/jwt-key", readOnly: true },
];

/**
 * The scripts, and the volumes that `mounts` refer to, except the PVC. With `certificateOptional`, the pod starts even if the TLS Secret
 * does not exist yet.
 */
export function podVolumes(
    options: Options,
    archives: Scripts[],
    mounts: Mounts,
    certificateOptional = false,
): k8s.types.input.core.v1.Volume[] {
    const volumes: k8s.types.input.core.v1.Volume[] = [
        { name: "toolbox", emptyDir: { sizeLimit: TOOLBOX_LIMIT } },
        { name: "state", emptyDir: { medium: "Memory", sizeLimit: "32Mi" } },
        {
            name: "root-password",
            secret: { secretName: rootPasswordSecretName(options), defaultMode: SECRET_MODE },
        },
        {
            name: "jwt-key",
            secret: { secretName: jwtKeyName(options.name, options.jwtKeyGeneration), defaultMode: SECRET_MODE },
        },
        ...certificateSources(options).map((source, index) => ({
            name: TLS_MOUNTS[index]!.name,
            secret: {
                secretName: tlsSecretOf(source),
                defaultMode: SECRET_MODE,
                ...(certificateOptional && { optional: true }),
            },
        })),
    ];
    const mounted = volumes.filter((volume) => mounts.some(({ name }) => name === volume.name));
    return [scriptsVolume(options, archives), ...mounted];
}

export const TOKEN_MOUNT = {
    name: "account",
    mountPath: "/var/run/secrets/kubernetes.io/serviceaccount",
    readOnly: true,
};

/** The ServiceAccount volume that Kubernetes would otherwise mount into every container. */
export function tokenVolume(): k8s.types.input.core.v1.Volume {
    const namespace = { path: "namespace", fieldRef: { apiVersion: "v1", fieldPath: "metadata.namespace" } };
    return {
        name: TOKEN_MOUNT.name,
        projected: {
            sources: [
                { serviceAccountToken: { path: "token", expirationSeconds: 3607 } },
                { configMap: { name: "kube-root-ca.crt", items: [{ key: "ca.crt", path: "ca.crt" }] } },
                { downwardAPI: { items: [namespace] } },
            ],
        },
    };
}
