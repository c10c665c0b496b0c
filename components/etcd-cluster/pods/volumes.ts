/** The pods' volumes and mounts, and the members' PVC template. */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { PVC_TEMPLATE, jwtKeyName, labelsOf, tlsName } from "../names";
import type { EtcdOptions } from "../config/options";
import { resolved } from "../config/outputs";
import { certificateSources, type TlsSource } from "../shared/tls-sources";
import { scriptsVolume, type Scripts } from "../shared/scripts";
import { rootPasswordSecretName } from "../shared/secret";

/** Only the pod's group can read the files. */
export const SECRET_MODE = 0o440;

type Mounts = k8s.types.input.core.v1.VolumeMount[];

/** Where the scripts find certificates. */
export const TLS_DIR = "/secrets/tls";
export const OTHER_TLS_DIR = "/secrets/other-tls";

/** One mount for each of `certificateSources`. */
const TLS_MOUNTS: Mounts = [
    { name: "tls", mountPath: TLS_DIR, readOnly: true },
    { name: "other-tls", mountPath: OTHER_TLS_DIR, readOnly: true },
];

/** The name of the Secret with the certificate of this source. */
export const tlsSecretOf = (name: string, { tlsSecret, tlsCaGenerations }: TlsSource): string =>
    tlsSecret ?? tlsName(name, tlsCaGenerations);

/** The mounts of every container that runs a script. */
export const scriptMounts: Mounts = [
    { name: "toolbox", mountPath: "/toolbox", readOnly: true },
    { name: "state", mountPath: "/state" },
    { name: "scripts", mountPath: "/scripts", readOnly: true },
];

/** The mounts of a container that logs in to etcd as root. */
export const rootLoginMounts = (options: EtcdOptions): Mounts => [
    ...scriptMounts,
    { name: "root-password", mountPath: "/secrets/root-password", readOnly: true },
    ...TLS_MOUNTS.slice(0, certificateSources(options).length),
];

/** A member's data volume. */
export const DATA = { name: PVC_TEMPLATE, mountPath: "/var/run/etcd" };

/** The key that signs JWTs; see members/secrets.ts. */
export const JWT_KEY_FILE = "/secrets/jwt-key/jwt-key";

export const etcdMounts = (options: EtcdOptions): Mounts => [
    DATA,
    ...rootLoginMounts(options),
    { name: "jwt-key", mountPath: "/secrets/jwt-key", readOnly: true },
];

/**
 * The volumes that `mounts` refer to, except the PVC. With `certificateOptional`, the pod starts even if the TLS Secret
 * does not exist yet.
 */
export function podVolumes(
    options: EtcdOptions,
    scripts: Scripts,
    mounts: Mounts,
    certificateOptional = false,
): k8s.types.input.core.v1.Volume[] {
    const volumes: k8s.types.input.core.v1.Volume[] = [
        { name: "toolbox", emptyDir: {} },
        { name: "state", emptyDir: { medium: "Memory", sizeLimit: "32Mi" } },
        scriptsVolume(options, scripts),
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
                secretName: tlsSecretOf(options.name, source),
                defaultMode: SECRET_MODE,
                ...(certificateOptional && { optional: true }),
            },
        })),
    ];
    return volumes.filter((volume) => mounts.some(({ name }) => name === volume.name));
}

/** The PVC template. Kubernetes rejects any change to it; storage/template.ts explains how volumes change. */
export function pvcTemplate(
    options: EtcdOptions,
    size: pulumi.Input<string> = options.storageSize,
): k8s.types.input.core.v1.PersistentVolumeClaim {
    return {
        apiVersion: "v1",
        kind: "PersistentVolumeClaim",
        metadata: { name: PVC_TEMPLATE, labels: labelsOf(options.name) },
        spec: resolved(options, (plain) => pvcSpec(plain, size)),
    };
}

function pvcSpec(options: EtcdOptions, size: pulumi.Input<string>): k8s.types.input.core.v1.PersistentVolumeClaimSpec {
    const hasSelector = Object.keys(options.storageSelector).length > 0;
    // Dynamic provisioning ignores PVCs with a selector, and pre-created volumes usually have no class. Without an
    // explicit empty class, the PVC would get the default class and never bind.
    const storageClass = options.storageClass ?? (hasSelector ? "" : undefined);
    return {
        accessModes: ["ReadWriteOnce"],
        ...(storageClass !== undefined && { storageClassName: storageClass }),
        ...(hasSelector && { selector: { matchLabels: options.storageSelector } }),
        resources: { requests: { storage: size } },
    };
}
